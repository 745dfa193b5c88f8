import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import java.security.Key;
import java.security.PrivateKey;
import java.security.interfaces.RSAKey;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** Wraps keys and has SunJCE decrypt the result; unwraps them and uses the new keys. */
final class WrapActions {

  /** Returns the value of a wrapped key, computed in software. */
  private interface Opener {
    byte[] open(byte[] wrapped, Cipher wrapper) throws Exception;
  }

  private static final byte[] DATA = {1, 2, 3};

  private WrapActions() {}

  static void addTo(Map<String, Task.Action> table) {
    table.put("wrap with AES/GCM/NoPadding", WrapActions::gcm);
    table.put("unwrap with AES/CBC/NoPadding", WrapActions::cbc);
    for (String padding : List.of("NoPadding", "ZeroPadding", "PKCS5Padding")) {
      table.put("Cipher.AESWrap/ECB/" + padding, task -> aesWrap(task, padding));
    }
    table.put("wrap with RSA/ECB/PKCS1Padding", task -> rsa(task, "RSA/ECB/PKCS1Padding", null));
    Jca.OAEP_HASHES.forEach((padding, hash) -> {
      table.put("wrap with RSA" + padding, task -> rsa(task, "RSA" + padding, Jca.oaep(hash)));
      table.put("Cipher.RSAAESWrap" + padding, task -> rsa(task, "RSAAESWrap" + padding, Jca.oaep(hash)));
    });
  }

  private static void gcm(Task task) throws Exception {
    KeyStock.Secret key = task.pick(task.stock().aes);
    wrapSecret(task, Jca.GCM, key.own(), task.key(key), task.pick(task.stock().generic), (wrapped, wrapper) ->
        Jca.jdkCipher(Jca.GCM, Cipher.DECRYPT_MODE, key.software(), new GCMParameterSpec(128, wrapper.getIV()))
            .doFinal(wrapped));
    wrapPrivate(task, Jca.GCM, key.own(), key.own());
  }

  private static void cbc(Task task) throws Exception {
    KeyStock.Secret key = task.pick(task.stock().aes);
    SecretKey payload = task.stock().generic.get(task.pick(List.of(1, 3, 4))).software(); // whole blocks
    IvParameterSpec iv = new IvParameterSpec(task.bytes(16));
    Cipher jdk = Jca.jdkCipher("AES/CBC/NoPadding", Cipher.ENCRYPT_MODE, key.software(), iv);
    Cipher cipher = Jca.cipher("AES/CBC/NoPadding", Cipher.UNWRAP_MODE, task.key(key), iv);
    Key unwrapped = cipher.unwrap(jdk.doFinal(payload.getEncoded()), "GenericSecret", Cipher.SECRET_KEY);
    task.checkSecret((SecretKey) unwrapped, payload);
  }

  private static void aesWrap(Task task, String padding) throws Exception {
    KeyStock.Secret key = task.pick(task.stock().aes);
    boolean pads = !padding.equals("NoPadding");
    KeyStock.Secret payload = task.pick(pads ? task.stock().generic : task.stock().generic.subList(1, 5));
    wrapSecret(task, "AESWrap/ECB/" + padding, key.own(), task.key(key), payload, (wrapped, wrapper) -> {
      byte[] value = unwrapWithJdk(padding.equals("ZeroPadding") ? "KWP" : "KW", key.software(), wrapped);
      return padding.equals("PKCS5Padding") ? withoutPadding(value) : value;
    });
    if (pads && task.oneIn(2)) {
      wrapPrivate(task, "AESWrap/ECB/" + padding, key.own(), key.own());
    }
  }

  private static byte[] unwrapWithJdk(String mode, Key key, byte[] wrapped) throws Exception {
    Cipher jdk = Jca.jdkCipher("AES/" + mode + "/NoPadding", Cipher.UNWRAP_MODE, key, null);
    return jdk.unwrap(wrapped, "Any", Cipher.SECRET_KEY).getEncoded();
  }

  /** JDKs differ in how far they pad, so the padding is checked here. */
  private static byte[] withoutPadding(byte[] padded) {
    int count = padded[padded.length - 1];
    for (int i = 1; i <= count; i++) {
      Task.require(padded[padded.length - i] == count, "The padding is not that of PKCS#5.");
    }
    return Arrays.copyOf(padded, padded.length - count);
  }

  private static void rsa(Task task, String name, OAEPParameterSpec oaep) throws Exception {
    KeyStock.Pair pair = task.pick(task.stock().rsa);
    int modulus = (((RSAKey) pair.software().getPublic()).getModulus().bitLength() + 7) / 8;
    boolean withAes = name.startsWith("RSAAES");
    Cipher jdk = Jca.jdkCipher(
        oaep == null ? name : "RSA/ECB/OAEPPadding", Cipher.DECRYPT_MODE, pair.software().getPrivate(), oaep);
    KeyStock.Secret payload = task.pick(task.stock().generic);
    wrapSecret(task, name, task.publicKey(pair), task.privateKey(pair), payload, (wrapped, wrapper) -> {
      byte[] value = jdk.doFinal(wrapped, 0, modulus);
      byte[] rest = Arrays.copyOfRange(wrapped, modulus, wrapped.length);
      return withAes ? unwrapWithJdk("KWP", new SecretKeySpec(value, "AES"), rest) : value;
    });
    if (withAes) {
      wrapPrivate(task, name, pair.own().getPublic(), pair.own().getPrivate());
    }
  }

  private static void wrapSecret(
      Task task, String name, Key wrapping, Key unwrapping, KeyStock.Secret payload, Opener opener) throws Exception {
    Cipher cipher = Jca.cipher(name, Cipher.WRAP_MODE, wrapping, null);
    byte[] wrapped = cipher.wrap(payload.own());
    Task.same("the wrapped value", payload.software().getEncoded(), opener.open(wrapped, cipher));
    if (name.equals(Jca.GCM) || task.oneIn(2)) {
      cipher.init(Cipher.UNWRAP_MODE, unwrapping, cipher.getParameters());
    } else {
      cipher.init(Cipher.UNWRAP_MODE, unwrapping, Jca.map(KeyAttribute.LABEL, "unwrapped"));
    }
    task.checkSecret((SecretKey) cipher.unwrap(wrapped, "GenericSecret", Cipher.SECRET_KEY), payload.software());
  }

  private static void wrapPrivate(Task task, String name, Key wrapping, Key unwrapping) throws Exception {
    KeyStock.Pair pair = task.pick(task.stock().ec);
    Cipher cipher = Jca.cipher(name, Cipher.WRAP_MODE, wrapping, null);
    byte[] wrapped = cipher.wrap(pair.own().getPrivate());
    cipher.init(Cipher.UNWRAP_MODE, unwrapping, cipher.getParameters());
    PrivateKey key = (PrivateKey) cipher.unwrap(wrapped, "EC", Cipher.PRIVATE_KEY);
    byte[] signed = Jca.sign(Jca.HSM, "SHA256withECDSA", key, null, DATA);
    boolean valid = Jca.verifies("SunEC", "SHA256withECDSA", pair.software().getPublic(), null, DATA, signed);
    Task.require(valid, "An unwrapped private key signs wrongly.");
    key.destroy();
  }
}
