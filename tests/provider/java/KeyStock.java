import com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.KeySpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** The keys of the fuzzer and the storm, which live until the end of a run; most have a copy in software. */
final class KeyStock {

  record Secret(SecretKey own, SecretKey software) {}

  record Pair(KeyPair own, KeyPair software) {}

  final List<Secret> aes = new ArrayList<>();
  final List<Secret> desede = new ArrayList<>();
  final List<Secret> generic = new ArrayList<>();
  final List<Pair> rsa = new ArrayList<>();

  /** Two pairs each on P-256, P-384 and P-521, in this order. */
  final List<Pair> ec = new ArrayList<>();
  final Pair edwards;

  /** Without a copy, because JDK 17 lacks these algorithms. */
  final List<KeyPair> mldsa = new ArrayList<>();
  final List<KeyPair> otherCurves = new ArrayList<>();

  private final List<Object> created = new ArrayList<>();
  private final Random random;

  /** The RSA keys are encoded as PKCS#8; the first has 2048 bits. */
  KeyStock(long seed, byte[][] rsaKeys) throws Exception {
    random = new Random(seed);
    for (int length : new int[] {16, 24, 32}) {
      aes.add(importSecret("AES", length));
    }
    desede.add(importSecret("DESede", 24));
    for (int length : new int[] {1, 16, 24, 32, 64, 100}) {
      generic.add(importSecret("GenericSecret", length));
    }

    for (byte[] encoded : rsaKeys) {
      rsa.add(importPair("RSA", Jca.readRsa(encoded)));
    }
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "SunEC");
    for (int bits : new int[] {256, 256, 384, 384, 521, 521}) {
      generator.initialize(bits);
      ec.add(importPair("EC", generator.generateKeyPair()));
    }

    edwards = importPair("Ed25519", KeyPairGenerator.getInstance("Ed25519", "SunEC").generateKeyPair());
    for (MldsaAlgorithm set : MldsaAlgorithm.values()) {
      mldsa.add(register(Jca.generatePair("ML-DSA", Jca.map(KeyAttribute.MLDSA_ALGORITHM, set), null)));
    }
    for (byte[] curve : List.of(EcParams.EC_CURVE_PRIME224, EcParams.EC_CURVE_SECP256)) {
      otherCurves.add(register(Jca.generatePair("EC", Jca.map(KeyAttribute.EC_PARAMS, curve), null)));
    }
  }

  void destroy() throws Exception {
    for (Object key : created) {
      Jca.destroy(key);
    }
  }

  private Secret importSecret(String algorithm, int length) throws Exception {
    byte[] value = new byte[length];
    random.nextBytes(value);
    KeyAttributesMap attributes = Jca.map(KeyAttribute.VALUE, value);
    attributes.put(KeyAttribute.DERIVE, !algorithm.equals("DESede"));
    SecretKey own = register(Jca.secretFactory(algorithm).generateSecret(attributes));
    return new Secret(own, new SecretKeySpec(value, algorithm));
  }

  private Pair importPair(String algorithm, KeyPair software) throws Exception {
    KeySpec spec = new PKCS8EncodedKeySpec(software.getPrivate().getEncoded());
    if (software.getPrivate() instanceof ECPrivateKey key) {
      KeyAttributesMap derives = Jca.with(Jca.map(KeyAttribute.DERIVE, true), KeyAttribute.EC_PARAMS, key.getParams());
      spec = Jca.with(derives, KeyAttribute.VALUE, key.getS().toByteArray());
    }
    KeyFactory factory = Jca.factory(algorithm);
    PublicKey publicKey = factory.generatePublic(new X509EncodedKeySpec(software.getPublic().getEncoded()));
    return new Pair(register(new KeyPair(publicKey, factory.generatePrivate(spec))), software);
  }

  private <T> T register(T key) {
    created.add(key);
    return key;
  }
}
