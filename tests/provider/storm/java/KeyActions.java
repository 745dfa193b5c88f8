import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.X509EncodedKeySpec;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;

/** Generates, imports, finds and destroys keys. */
final class KeyActions {

  private static final List<byte[]> CURVES =
      List.of(EcParams.EC_CURVE_PRIME224, EcParams.EC_CURVE_PRIME256, EcParams.EC_CURVE_PRIME384,
          EcParams.EC_CURVE_PRIME521, EcParams.EC_CURVE_SECP256);
  private static final byte[] DATA = {7, 8, 9};

  /** Labels are unique, so that a search finds the key of one thread. */
  private static final AtomicLong LABELS = new AtomicLong();

  /** RSA generation is slow, and other threads need the processors too: only every twentieth action generates. */
  private static final AtomicLong RSA_ACTIONS = new AtomicLong();

  private KeyActions() {}

  static void addTo(Map<String, Task.Action> table) {
    table.put("KeyGenerator.AES", task -> generate("AES", 128 + 64 * task.random().nextInt(3)));
    table.put("KeyGenerator.DESede", task -> generate("DESede", 192));
    table.put("SecretKeyFactory.AES", task -> importSecret(task, "AES", task.stock().aes));
    table.put("SecretKeyFactory.DESede", task -> importSecret(task, "DESede", task.stock().desede));
    for (String name : Stream.concat(Jca.HMACS.stream(), Stream.of("GenericSecret")).toList()) {
      table.put("KeyGenerator." + name, task -> generate(name, 8 + 8 * task.random().nextInt(800)));
      table.put("SecretKeyFactory." + name, task -> importSecret(task, name, task.stock().generic));
    }

    table.put("KeyPairGenerator.EC", task -> checkPair(
        "SHA256withECDSA", Jca.generatePair("EC", Jca.map(KeyAttribute.EC_PARAMS, task.pick(CURVES)), null)));
    table.put("KeyPairGenerator.Ed25519", task -> checkPair("Ed25519", newPair("Ed25519")));
    table.put("KeyPairGenerator.RSA", task -> {
      if (RSA_ACTIONS.getAndIncrement() % 20 == 0) {
        checkPair("SHA256withRSA", newPair("RSA"));
      }
    });
    for (String name : List.of("ML-DSA", "ML-DSA-44", "ML-DSA-65", "ML-DSA-87")) {
      table.put("KeyPairGenerator." + name, task -> checkPair("ML-DSA", newPair(name)));
      table.put("KeyFactory." + name, task -> {
        KeyPair pair = task.pick(task.stock().mldsa);
        PublicKey key = Jca.factory(name).generatePublic(new X509EncodedKeySpec(pair.getPublic().getEncoded()));
        checkSignature("ML-DSA", pair.getPrivate(), key);
        Jca.destroy(key);
      });
    }

    table.put("KeyFactory.RSA", task -> importPair(task, "RSA", "SHA256withRSA", task.pick(task.stock().rsa)));
    table.put("KeyFactory.EC", task -> importPair(task, "EC", "SHA256withECDSA", task.pick(task.stock().ec)));
    table.put("KeyFactory.Ed25519", task -> importPair(task, "Ed25519", "Ed25519", task.stock().edwards));
    table.put("KeyStore.CloudHSM", task -> store(false));
    table.put("KeyStore with a token key", task -> store(true));
  }

  private static void generate(String algorithm, int bits) throws Exception {
    KeyAttributesMap attributes = withLabel(Jca.size(bits));
    SecretKey key = Jca.generateKey(algorithm, attributes);
    Task.require(key.getAlgorithm().equals(algorithm), key + " is for " + key.getAlgorithm());
    findAndDestroy(key, attributes);
  }

  private static void importSecret(Task task, String algorithm, List<KeyStock.Secret> secrets) throws Exception {
    SecretKey software = task.pick(secrets).software();
    SecretKeyFactory factory = Jca.secretFactory(algorithm);
    KeyAttributesMap attributes = withLabel(Jca.map(KeyAttribute.VALUE, software.getEncoded()));
    SecretKey key = task.oneIn(3) ? factory.translateKey(software) : factory.generateSecret(attributes);
    if (algorithm.equals("DESede")) {
      key.destroy();
    } else {
      task.checkSecret(key, software);
    }
  }

  private static KeyPair newPair(String algorithm) throws Exception {
    return KeyPairGenerator.getInstance(algorithm, Jca.HSM).generateKeyPair();
  }

  private static void importPair(Task task, String algorithm, String signature, KeyStock.Pair pair) throws Exception {
    KeyFactory factory = Jca.factory(algorithm);
    byte[] encoded = pair.software().getPublic().getEncoded();
    PublicKey publicKey = task.oneIn(2)
        ? factory.generatePublic(new X509EncodedKeySpec(encoded))
        : (PublicKey) factory.translateKey(pair.software().getPublic());
    Task.same("the public key", encoded, publicKey.getEncoded());
    PrivateKey privateKey = pair.software().getPrivate() instanceof RSAPrivateCrtKey rsa
        ? factory.generatePrivate(withLabel(Jca.rsaParts(rsa)))
        : (PrivateKey) factory.translateKey(pair.software().getPrivate());
    checkPair(signature, new KeyPair(publicKey, privateKey));
  }

  private static void checkPair(String signature, KeyPair pair) throws Exception {
    checkSignature(signature, pair.getPrivate(), pair.getPublic());
    Jca.destroy(pair);
  }

  private static void checkSignature(String name, PrivateKey privateKey, PublicKey publicKey) throws Exception {
    byte[] signed = Jca.sign(Jca.HSM, name, privateKey, null, DATA);
    Task.require(Jca.verifies(Jca.HSM, name, publicKey, null, DATA, signed), "The pair refuses its own signature.");
  }

  private static void store(boolean persistent) throws Exception {
    KeyAttributesMap attributes = withLabel(Jca.size(256));
    String label = (String) attributes.get(KeyAttribute.LABEL);
    SecretKey key = Jca.generateKey("AES", attributes);
    KeyStore store = Jca.store();
    if (persistent) {
      store.setKeyEntry(label, key, null, null);
      store.store(null, null);
      attributes.put(KeyAttribute.TOKEN, true);
    }
    Task.require(key.equals(store.getKey(label, null)) && store.containsAlias(label), "No alias for " + key);
    Task.require(store.getKey(label + "?", null) == null, "getKey finds a key that nobody created.");
    findAndDestroy(key, attributes);
    Task.require(store.getKey(label, null) == null, "getKey finds the destroyed " + key);
  }

  private static void findAndDestroy(SecretKey key, KeyAttributesMap attributes) throws Exception {
    KeyStoreWithAttributes store = Jca.store();
    Task.require(key.equals(store.getKey(attributes)), "A search does not find " + key);
    key.destroy();
    Task.require(store.getKeys(attributes).isEmpty(), "A search finds the destroyed " + key);
  }

  private static KeyAttributesMap withLabel(KeyAttributesMap attributes) throws Exception {
    return Jca.with(attributes, KeyAttribute.LABEL, "storm " + LABELS.incrementAndGet());
  }
}
