import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import java.math.BigInteger;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.RSAPublicKeySpec;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import javax.security.auth.Destroyable;

/** Short forms of JCA calls for the test programs. Without a provider argument, they use the HSM. */
final class Jca {

  static final String HSM = "CloudHSM";
  static final List<String> HASHES = List.of("SHA-1", "SHA-224", "SHA-256", "SHA-384", "SHA-512");
  static final List<String> HMACS = List.of("HmacSHA1", "HmacSHA224", "HmacSHA256", "HmacSHA384", "HmacSHA512");
  static final List<String> BLOCK_CIPHERS =
      List.of("AES/ECB/NoPadding", "AES/ECB/PKCS5Padding", "AES/CBC/NoPadding", "AES/CBC/PKCS5Padding",
          "AES/CTR/NoPadding", "DESede/ECB/NoPadding", "DESede/ECB/PKCS5Padding", "DESede/CBC/NoPadding",
          "DESede/CBC/PKCS5Padding");
  static final String GCM = "AES/GCM/NoPadding";
  static final List<KeyAttribute> RSA_PARTS =
      List.of(KeyAttribute.MODULUS, KeyAttribute.PUBLIC_EXPONENT, KeyAttribute.PRIVATE_EXPONENT, KeyAttribute.PRIME_P,
          KeyAttribute.PRIME_Q, KeyAttribute.PRIME_EXPONENT_P, KeyAttribute.PRIME_EXPONENT_Q,
          KeyAttribute.CRT_COEFFICIENT);

  /** The hash of each OAEP transformation, by the part of its name after the algorithm. */
  static final Map<String, String> OAEP_HASHES = new TreeMap<>(Map.of("/ECB/OAEPPadding", "SHA-1"));

  static {
    HASHES.forEach(hash -> OAEP_HASHES.put("/ECB/OAEPWith" + hash + "ANDMGF1Padding", hash));
  }

  private Jca() {}

  /** Returns a copy of a map, which may be null, with one more attribute. */
  static KeyAttributesMap with(KeyAttributesMap map, KeyAttribute attribute, Object value) throws Exception {
    return new KeyAttributesMapBuilder().putAll(map).put(attribute, value).build();
  }

  static KeyAttributesMap map(KeyAttribute attribute, Object value) throws Exception {
    return with(null, attribute, value);
  }

  static KeyAttributesMap size(int bits) throws Exception {
    return map(KeyAttribute.SIZE, bits);
  }

  static OAEPParameterSpec oaep(String hash, byte... label) {
    return new OAEPParameterSpec(hash, "MGF1", new MGF1ParameterSpec(hash), new PSource.PSpecified(label));
  }

  static PSSParameterSpec pss(String hash) throws Exception {
    int length = MessageDigest.getInstance(hash).getDigestLength();
    return new PSSParameterSpec(hash, "MGF1", new MGF1ParameterSpec(hash), length, 1);
  }

  static Cipher cipher(String name, int mode, Key key, AlgorithmParameterSpec parameters) throws Exception {
    Cipher cipher = Cipher.getInstance(name, HSM);
    cipher.init(mode, key, parameters);
    return cipher;
  }

  static Cipher jdkCipher(String name, int mode, Key key, AlgorithmParameterSpec parameters) throws Exception {
    Cipher cipher = Cipher.getInstance(name, "SunJCE");
    cipher.init(mode, key, parameters);
    return cipher;
  }

  /** Returns a signature object that signs with a private key, or verifies with a public one. */
  static Signature signature(String provider, String name, Key key, AlgorithmParameterSpec parameters)
      throws Exception {
    Signature signature = Signature.getInstance(name, provider);
    if (parameters != null) {
      signature.setParameter(parameters);
    }
    if (key instanceof PrivateKey privateKey) {
      signature.initSign(privateKey);
    } else {
      signature.initVerify((PublicKey) key);
    }
    return signature;
  }

  static byte[] sign(String provider, String name, PrivateKey key, AlgorithmParameterSpec parameters, byte[] data)
      throws Exception {
    Signature signature = signature(provider, name, key, parameters);
    signature.update(data);
    return signature.sign();
  }

  static boolean verifies(
      String provider, String name, PublicKey key, AlgorithmParameterSpec parameters, byte[] data, byte[] signed)
      throws Exception {
    Signature signature = signature(provider, name, key, parameters);
    signature.update(data);
    return signature.verify(signed);
  }

  static Mac mac(String provider, String name, Key key) throws Exception {
    Mac mac = Mac.getInstance(name, provider);
    mac.init(key);
    return mac;
  }

  static KeyAgreement agreement(String name, Key own, AlgorithmParameterSpec parameters, Key peer) throws Exception {
    KeyAgreement agreement = KeyAgreement.getInstance(name, HSM);
    agreement.init(own, parameters);
    agreement.doPhase(peer, true);
    return agreement;
  }

  static SecretKey generateKey(String algorithm, KeyAttributesMap attributes) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance(algorithm, HSM);
    generator.init(attributes);
    return generator.generateKey();
  }

  static KeyPair generatePair(String algorithm, KeyAttributesMap ofPublic, KeyAttributesMap ofPrivate)
      throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm, HSM);
    generator.initialize(new KeyPairAttributesMap(ofPublic, ofPrivate));
    return generator.generateKeyPair();
  }

  static KeyFactory factory(String algorithm) throws Exception {
    return KeyFactory.getInstance(algorithm, HSM);
  }

  static SecretKeyFactory secretFactory(String algorithm) throws Exception {
    return SecretKeyFactory.getInstance(algorithm, HSM);
  }

  /** Reads a software key pair from the PKCS#8 encoding of an RSA key, which Java would take long to generate. */
  static KeyPair readRsa(byte[] encoded) throws Exception {
    KeyFactory factory = KeyFactory.getInstance("RSA", "SunRsaSign");
    RSAPrivateCrtKey key = (RSAPrivateCrtKey) factory.generatePrivate(new PKCS8EncodedKeySpec(encoded));
    return new KeyPair(factory.generatePublic(new RSAPublicKeySpec(key.getModulus(), key.getPublicExponent())), key);
  }

  /** Returns a private key's numbers as attributes. */
  static KeyAttributesMap rsaParts(RSAPrivateCrtKey key) throws Exception {
    List<BigInteger> numbers = List.of(key.getModulus(), key.getPublicExponent(), key.getPrivateExponent(),
        key.getPrimeP(), key.getPrimeQ(), key.getPrimeExponentP(), key.getPrimeExponentQ(), key.getCrtCoefficient());
    KeyAttributesMap parts = new KeyAttributesMap();
    for (int i = 0; i < numbers.size(); i++) {
      parts.put(RSA_PARTS.get(i), numbers.get(i).toByteArray());
    }
    return parts;
  }

  static KeyStoreWithAttributes store() throws Exception {
    KeyStoreWithAttributes store = KeyStoreWithAttributes.getInstance(HSM, HSM);
    store.load(null, null);
    return store;
  }

  /** Destroys a key or a key pair; ignores other objects. */
  static void destroy(Object object) throws Exception {
    if (object instanceof KeyPair pair) {
      destroy(pair.getPrivate());
      destroy(pair.getPublic());
    } else if (object instanceof Destroyable key) {
      key.destroy();
    }
  }
}
