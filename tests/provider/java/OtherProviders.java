import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.*;
import java.lang.reflect.InvocationTargetException;
import java.security.*;
import java.util.Scanner;
import javax.crypto.*;

/**
 * Lets other providers get keys of the HSM. Each line of standard input names a method, which it
 * runs with new keys. It answers "done".
 */
public final class OtherProviders {
  private static final char[] PASSWORD = "changeit".toCharArray();
  private static final String AES_256 = "2.16.840.1.101.3.4.1.42";

  private static Provider hsm;

  private interface Attempt {
    void run() throws Exception;
  }

  public static void main(String[] args) throws Exception {
    hsm = new CloudHsmProvider();
    Security.addProvider(hsm);
    for (Scanner steps = new Scanner(System.in); steps.hasNext(); ) {
      try {
        OtherProviders.class.getDeclaredMethod(steps.next()).invoke(null);
        System.out.println("done");
      } catch (InvocationTargetException e) {
        System.out.println(e.getCause());
      }
    }
  }

  /** Catches the failure, as a program that logs it and goes on. */
  private static void failing(Attempt attempt) {
    try {
      attempt.run();
    } catch (Exception expected) {
      return;
    }
    throw new IllegalStateException("The attempt has succeeded.");
  }

  static void signsWithAnotherKey() throws Exception {
    PrivateKey key = pair("RSA").getPrivate();
    failing(() -> sign(Signature.getInstance("SHA256withRSA", "SunRsaSign"), key));
    sign(Signature.getInstance("SHA256withRSA", hsm), pair("RSA").getPrivate());
  }

  static void signsAfterwards() throws Exception {
    PrivateKey key = pair("RSA").getPrivate();
    failing(() -> sign(Signature.getInstance("SHA256withRSA", "SunRsaSign"), key));
    sign(Signature.getInstance("SHA256withRSA", hsm), key);
  }

  static void signsBefore() throws Exception {
    PrivateKey key = pair("EC").getPrivate();
    sign(Signature.getInstance("SHA256withECDSA", hsm), key);
    failing(() -> sign(Signature.getInstance("SHA256withECDSA", "SunEC"), key));
  }

  static void onlyInitialises() throws Exception {
    PrivateKey key = pair("EC").getPrivate();
    failing(() -> sign(Signature.getInstance("SHA256withECDSA", "SunEC"), key));
    Signature.getInstance("SHA256withECDSA", hsm).initSign(key);
  }

  static void agreesAfterwards() throws Exception {
    KeyPair pair = pair("EC");
    failing(() -> agree(KeyAgreement.getInstance("ECDH", "SunEC"), pair).generateSecret());
    agree(KeyAgreement.getInstance("ECDHwithX963SHA256KDF", hsm), pair).generateSecret(AES_256);
  }

  static void signsInsteadOfAgreeing() throws Exception {
    KeyPair pair = pair("EC");
    failing(() -> agree(KeyAgreement.getInstance("ECDH", "SunEC"), pair).generateSecret());
    sign(Signature.getInstance("SHA256withECDSA", hsm), pair.getPrivate());
  }

  static void encryptsAfterwards() throws Exception {
    SecretKey key = secret("AES");
    failing(() -> encrypt(Cipher.getInstance("AES/ECB/NoPadding", "SunJCE"), key));
    encrypt(Cipher.getInstance("AES/ECB/NoPadding", hsm), key);
  }

  static void authenticatesInsteadOfEncrypting() throws Exception {
    SecretKey key = secret("AES");
    failing(() -> encrypt(Cipher.getInstance("AES/ECB/NoPadding", "SunJCE"), key));
    authenticate(Mac.getInstance("AESCMAC", hsm), key);
  }

  static void neverAuthenticates() throws Exception {
    SecretKey key = secret("HmacSHA256");
    failing(() -> authenticate(Mac.getInstance("HmacSHA256", "SunJCE"), key));
  }

  static void authenticatesAfterwards() throws Exception {
    SecretKey key = secret("HmacSHA256");
    failing(() -> authenticate(Mac.getInstance("HmacSHA256", "SunJCE"), key));
    authenticate(Mac.getInstance("HmacSHA256", hsm), key);
  }

  static void neverWraps() throws Exception {
    SecretKey key = secret("AES");
    failing(() -> wrap(Cipher.getInstance("AESWrap", "SunJCE"), softwareKey(), key));
  }

  static void wrapsAfterwards() throws Exception {
    SecretKey key = secret("AES");
    failing(() -> wrap(Cipher.getInstance("AESWrap", "SunJCE"), softwareKey(), key));
    wrap(Cipher.getInstance("AESWrap/ECB/NoPadding", hsm), secret("AES"), key);
  }

  static void storesAfterwards() throws Exception {
    SecretKey key = secret("AES", "stored");
    failing(() -> store(KeyStore.getInstance("PKCS12"), key));
    store(KeyStore.getInstance("CloudHSM", hsm), key);
  }

  static void letsTheJdkSearch() throws Exception {
    Signature.getInstance("SHA256withRSA").initSign(pair("RSA").getPrivate());
    Cipher.getInstance("AES/ECB/NoPadding").init(Cipher.ENCRYPT_MODE, secret("AES"));
    Mac.getInstance("HmacSHA256").init(secret("HmacSHA256"));
  }

  static void signsWithEc() throws Exception {
    sign(Signature.getInstance("SHA256withECDSA"), pair("EC").getPrivate());
  }

  static void agreesWithEc() throws Exception {
    agree(KeyAgreement.getInstance("ECDH"), pair("EC"));
  }

  static void usesEcBeforeSunEc() throws Exception {
    beforeSunEc(OtherProviders::signsWithEc);
    beforeSunEc(OtherProviders::agreesWithEc);
  }

  static void isDestroyedBeforeSunEc() throws Exception {
    PrivateKey key = pair("EC").getPrivate();
    key.destroy();
    failing(() -> beforeSunEc(() -> sign(Signature.getInstance("SHA256withECDSA"), key)));
  }

  static void mayNotSignBeforeSunEc() throws Exception {
    PrivateKey key = pair("EC", false).getPrivate();
    failing(() -> beforeSunEc(() -> sign(Signature.getInstance("SHA256withECDSA"), key)));
  }

  private static void beforeSunEc(Attempt attempt) throws Exception {
    Security.removeProvider(hsm.getName());
    Security.insertProviderAt(hsm, 2);
    try {
      attempt.run();
    } finally {
      Security.removeProvider(hsm.getName());
      Security.addProvider(hsm);
    }
  }

  private static void sign(Signature signature, PrivateKey key) throws Exception {
    signature.initSign(key);
    signature.sign();
  }

  private static KeyAgreement agree(KeyAgreement agreement, KeyPair pair) throws Exception {
    agreement.init(pair.getPrivate());
    agreement.doPhase(pair.getPublic(), true);
    return agreement;
  }

  private static void encrypt(Cipher cipher, Key key) throws Exception {
    cipher.init(Cipher.ENCRYPT_MODE, key);
    cipher.doFinal(new byte[16]);
  }

  private static void authenticate(Mac mac, Key key) throws Exception {
    mac.init(key);
    mac.doFinal(new byte[1]);
  }

  private static void wrap(Cipher cipher, Key wrapping, Key key) throws Exception {
    cipher.init(Cipher.WRAP_MODE, wrapping);
    cipher.wrap(key);
  }

  private static void store(KeyStore keys, Key key) throws Exception {
    keys.load(null, null);
    keys.setKeyEntry("stored", key, PASSWORD, null);
  }

  private static SecretKey softwareKey() throws Exception {
    return KeyGenerator.getInstance("AES", "SunJCE").generateKey();
  }

  private static SecretKey secret(String algorithm) throws Exception {
    return secret(algorithm, "other");
  }

  private static SecretKey secret(String algorithm, String label) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance(algorithm, hsm);
    generator.init(
        new KeyAttributesMapBuilder()
            .put(KeyAttribute.LABEL, label)
            .put(KeyAttribute.SIZE, 256)
            .build());
    return generator.generateKey();
  }

  private static KeyPair pair(String algorithm) throws Exception {
    return pair(algorithm, true);
  }

  private static KeyPair pair(String algorithm, boolean maySign) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm, hsm);
    if (algorithm.equals("EC")) {
      generator.initialize(
          new KeyPairAttributesMapBuilder()
              .withPublic(
                  new KeyAttributesMapBuilder()
                      .put(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256)
                      .build())
              .withPrivate(new KeyAttributesMapBuilder().put(KeyAttribute.DERIVE, true).put(KeyAttribute.SIGN, maySign).build())
              .build());
    }
    return generator.generateKeyPair();
  }
}
