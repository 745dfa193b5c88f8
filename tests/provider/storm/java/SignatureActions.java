import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.security.spec.EdDSAParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Signs and verifies, and compares with the JDK wherever it has the algorithm. */
final class SignatureActions {

  private static final boolean JDK_HAS_MLDSA = Security.getProvider("SUN").getService("Signature", "ML-DSA") != null;

  private SignatureActions() {}

  static void addTo(Map<String, Task.Action> table) {
    for (String hash : Stream.concat(Jca.HASHES.stream(), Stream.of("NONE")).toList()) {
      String prefix = hash.replace("-", "") + "with";
      table.put("Signature." + prefix + "RSA", task -> pkcs1(task, prefix + "RSA"));
      for (String name : List.of(prefix + "ECDSA", prefix + "ECDSAinP1363Format")) {
        table.put("Signature." + name, task -> ecdsa(task, name));
      }
      if (!hash.equals("NONE")) {
        table.put("Signature." + prefix + "RSA/PSS", task -> pss(task, prefix + "RSA/PSS", hash));
        table.put("Signature." + prefix + "RSAandMGF1", task -> pss(task, prefix + "RSAandMGF1", hash));
      }
    }

    table.put("Signature.RSASSA-PSS", task -> pss(task, "RSASSA-PSS", task.pick(Jca.HASHES)));
    table.put("Signature.Ed25519", task -> edwards(task, "Ed25519", null));
    table.put("Signature.Ed25519ph", task -> edwards(task, "Ed25519ph", new EdDSAParameterSpec(true)));
    table.put("Signature.ML-DSA", SignatureActions::mldsa);
    table.put("Signature.ML-DSA-44", task -> sign(task, "ML-DSA-44", task.stock().mldsa.get(0), task.data(100)));
    table.put("Signature.ML-DSA-65", task -> sign(task, "ML-DSA-65", task.stock().mldsa.get(1), task.data(100)));
    table.put("Signature.ML-DSA-87", task -> sign(task, "ML-DSA-87", task.stock().mldsa.get(2), task.data(100)));
    table.put("Signature.ML-DSA-EXTERNAL-MU",
        task -> sign(task, "ML-DSA-EXTERNAL-MU", task.pick(task.stock().mldsa), task.bytes(64)));
  }

  private static void pkcs1(Task task, String name) throws Exception {
    KeyStock.Pair pair = task.pick(task.stock().rsa);
    boolean raw = name.startsWith("NONE");
    byte[] data = raw ? task.bytes(task.random().nextInt(246)) : task.data(70_000);
    byte[] expected = Jca.sign(raw ? "SunJCE" : "SunRsaSign", name, pair.software().getPrivate(), null, data);
    Task.same("the signature", expected, sign(task, name, anyOf(task, pair), data));
  }

  private static void pss(Task task, String name, String hash) throws Exception {
    KeyStock.Pair pair = task.pick(task.stock().rsa);
    byte[] data = task.data(70_000);
    PSSParameterSpec optional = name.equals("RSASSA-PSS") || task.oneIn(2) ? Jca.pss(hash) : null;
    byte[] signed = sign(task, name, anyOf(task, pair), optional, data);
    PublicKey key = pair.software().getPublic();
    Task.require(Jca.verifies("SunRsaSign", "RSASSA-PSS", key, Jca.pss(hash), data, signed), "The JDK refuses it.");
  }

  private static void ecdsa(Task task, String name) throws Exception {
    KeyStock.Pair pair = task.pick(task.stock().ec);
    byte[] data = name.startsWith("NONE") ? task.bytes(1 + task.random().nextInt(64)) : task.data(70_000);
    byte[] signed = sign(task, name, anyOf(task, pair), data);
    Task.require(Jca.verifies("SunEC", name, pair.software().getPublic(), null, data, signed), "The JDK refuses it.");
    if (task.oneIn(3)) {
      sign(task, name, task.pick(task.stock().otherCurves), task.bytes(32));
    }
  }

  private static void edwards(Task task, String name, EdDSAParameterSpec parameters) throws Exception {
    KeyStock.Pair pair = task.stock().edwards;
    byte[] data = task.data(parameters == null ? 16_000 : 70_000);
    byte[] expected = Jca.sign("SunEC", "Ed25519", pair.software().getPrivate(), parameters, data);
    Task.same("the signature", expected, sign(task, name, anyOf(task, pair), data));
  }

  private static void mldsa(Task task) throws Exception {
    byte[] data = task.data(9_000);
    KeyPair pair = task.pick(task.stock().mldsa);
    byte[] signed = sign(task, "ML-DSA", pair, data);
    if (JDK_HAS_MLDSA) {
      X509EncodedKeySpec encoded = new X509EncodedKeySpec(pair.getPublic().getEncoded());
      PublicKey software = KeyFactory.getInstance("ML-DSA", "SUN").generatePublic(encoded);
      for (String provider : List.of("SUN", Jca.HSM)) {
        Task.require(Jca.verifies(provider, "ML-DSA", software, null, data, signed), provider + " refuses it.");
      }
    }
  }

  private static KeyPair anyOf(Task task, KeyStock.Pair pair) {
    return new KeyPair(task.publicKey(pair), task.privateKey(pair));
  }

  private static byte[] sign(Task task, String name, KeyPair pair, byte[] data) throws Exception {
    return sign(task, name, pair, null, data);
  }

  /** Signs data in two pieces. Checks that the HSM accepts the signature, but not with one bit changed. */
  private static byte[] sign(Task task, String name, KeyPair pair, PSSParameterSpec pss, byte[] data) throws Exception {
    Signature signature = Jca.signature(Jca.HSM, name, pair.getPrivate(), pss);
    int first = task.random().nextInt(data.length + 1);
    signature.update(data, 0, first);
    signature.update(data, first, data.length - first);
    byte[] signed = signature.sign();
    Task.require(Jca.verifies(Jca.HSM, name, pair.getPublic(), pss, data, signed), "A valid signature is refused.");
    byte[] changed = signed.clone();
    changed[task.random().nextInt(changed.length)] ^= (byte) (1 << task.random().nextInt(8));
    try {
      Task.require(!Jca.verifies(Jca.HSM, name, pair.getPublic(), pss, data, changed), "A changed one is accepted.");
    } catch (SignatureException e) {
      // A malformed signature is refused in this way.
    }
    return signed;
  }
}
