import com.amazonaws.cloudhsm.jce.provider.*;
import com.amazonaws.cloudhsm.jce.provider.attributes.*;
import java.io.*;
import java.security.*;
import java.security.cert.CertificateFactory;
import java.security.spec.*;
import javax.crypto.*;
import javax.crypto.spec.*;

/** Runs the methods that its arguments name, and prints the class of each exception. */
public final class Logged {
  private static CloudHsmProvider hsm;

  public static void main(String[] steps) throws Exception {
    for (String step : steps) {
      try {
        Logged.class.getDeclaredMethod(step).invoke(null);
      } catch (java.lang.reflect.InvocationTargetException e) {
        System.out.println(step + " " + e.getCause().getClass().getSimpleName());
      }
    }
  }

  static void memberBeforeProvider() throws Exception {
    new KeyAttributesMap().put(KeyAttribute.MLDSA_ALGORITHM, MldsaAlgorithm.MlDsa44);
  }

  static void connect() throws Exception {
    hsm = new CloudHsmProvider();
  }

  static void unregistered() throws Exception {
    Mac.getInstance("HmacSHA256").init(aes());
  }

  static void register() {
    Security.addProvider(hsm);
  }

  static void wrongPassword() throws Exception {
    System.setProperty("HSM_USER", "bob");
    System.setProperty("HSM_PASSWORD", "not-the-password");
    new CloudHsmProvider();
  }

  static void login() throws Exception {
    hsm.login(null, null);
  }

  static void logout() throws Exception {
    hsm.logout();
  }

  static void certificates() throws Exception {
    CertificateFactory.getInstance("X.509", hsm);
  }

  static void badTag() throws Exception {
    decrypting().doFinal(new byte[32]);
  }

  static void closedStream() throws Exception {
    new CipherInputStream(new ByteArrayInputStream(new byte[32]), decrypting()).close();
  }

  static void convertedException() throws Exception {
    Cipher.getInstance("AES/CBC/NoPadding", hsm).init(Cipher.DECRYPT_MODE, aes());
  }

  static void destroyedKey() throws Exception {
    SecretKey key = aes();
    key.destroy();
    Mac.getInstance("AESCMAC", hsm).init(key);
  }

  static void noPeer() throws Exception {
    KeyAgreement.getInstance("ECDHwithX963SHA256KDF", hsm).generateSecret("AES");
  }

  static void wrongSignature() throws Exception {
    Signature signature = Signature.getInstance("SHA256withRSA", hsm);
    signature.initVerify(pair("RSA").getPublic());
    signature.verify(new byte[256]);
  }

  static void wrongTypeOfValue() throws Exception {
    new KeyAttributesMap().put(KeyAttribute.SIZE, "large");
  }

  static void typeOfKey() throws Exception {
    keys().setKeyEntry("stream", new SecretKeySpec("no other step imports this".getBytes(), "ChaCha20"), null, null);
  }

  static void incompleteImport() throws Exception {
    KeyFactory.getInstance("EC").generatePublic(new KeyAttributesMap());
  }

  static void incompleteGeneration() throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("AES");
    generator.init(new KeyAttributesMap());
    generator.generateKey();
  }

  static void emptyAlias() throws Exception {
    keys().setKeyEntry("", aes(), null, null);
  }

  static void sunJce() throws Exception {
    Cipher.getInstance("AES/GCM/NoPadding", "SunJCE").init(Cipher.ENCRYPT_MODE, aes());
  }

  static void sunEc() throws Exception {
    Signature signature = Signature.getInstance("SHA256withECDSA", "SunEC");
    signature.initSign(pair("EC").getPrivate());
    signature.sign();
  }

  static void parametersFirst() throws Exception {
    Signature signature = Signature.getInstance("RSASSA-PSS");
    signature.setParameter(new PSSParameterSpec("SHA-384", "MGF1", MGF1ParameterSpec.SHA384, 48, 1));
    signature.initSign(pair("RSA").getPrivate());
    signature.sign();
  }

  static void fileKeystore() throws Exception {
    KeyStore file = KeyStore.getInstance("PKCS12");
    file.load(null, null);
    file.setKeyEntry("copy", aes(), new char[] {'x'}, null);
  }

  static void chosenByKey() throws Exception {
    Signature.getInstance("SHA256withRSA").initSign(pair("RSA").getPrivate());
    Cipher.getInstance("AES/CBC/PKCS5Padding").init(Cipher.ENCRYPT_MODE, aes());
  }

  static void searchGoesOn() throws Exception {
    Security.removeProvider(hsm.getName());
    Security.insertProviderAt(hsm, 1);
    KeyGenerator.getInstance("HmacSHA256").init(100);
  }

  static void neverStored() throws Exception {
    keys().setKeyEntry("lost", new SecretKeySpec(new byte[32], "AES"), null, null);
  }

  static void stored() throws Exception {
    KeyStore keys = keys();
    keys.setKeyEntry("kept", new SecretKeySpec(new byte[32], "AES"), null, null);
    keys.store(new ByteArrayOutputStream(), new char[] {'x'});
  }

  static void persistentEntry() throws Exception {
    keys().setKeyEntry("kept", keys().getKey("kept", null), null, null);
  }

  static void destroyedEntry() throws Exception {
    keys().setKeyEntry("brief", new SecretKeySpec(new byte[32], "AES"), null, null);
    ((SecretKey) keys().getKey("brief", null)).destroy();
  }

  static void getter() {
    KeyReferenceSpec.getInstance(1).getKeyReference();
  }

  static void getterCalledByProvider() throws Exception {
    keys().getKey(KeyReferenceSpec.getInstance(1));
  }

  private static Cipher decrypting() throws Exception {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", hsm);
    cipher.init(Cipher.DECRYPT_MODE, aes(), new GCMParameterSpec(128, new byte[12]));
    return cipher;
  }

  private static SecretKey aes() throws Exception {
    return KeyGenerator.getInstance("AES", hsm).generateKey();
  }

  private static KeyPair pair(String algorithm) throws Exception {
    return KeyPairGenerator.getInstance(algorithm, hsm).generateKeyPair();
  }

  private static KeyStoreWithAttributes keys() throws Exception {
    KeyStoreWithAttributes keys = KeyStoreWithAttributes.getInstance("CloudHSM", hsm);
    keys.load(null, null);
    return keys;
  }
}
