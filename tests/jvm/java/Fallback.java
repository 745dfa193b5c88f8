import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Signature;

/** Calls the methods that its arguments name, by reflection as a framework does. */
public class Fallback {

  @Retention(RetentionPolicy.RUNTIME)
  @interface Test {}

  private static Provider provider;
  private static PrivateKey key;
  private static Signature kept;

  public static void main(String[] arguments) throws Exception {
    provider = new CloudHsmProvider();
    key = KeyPairGenerator.getInstance("EC", provider).generateKeyPair().getPrivate();
    for (String name : arguments) {
      Fallback.class.getDeclaredMethod(name).invoke(null);
    }
  }

  static void ask() {
    try {
      kept = Signature.getInstance("SHA256withECDSAinP1363Format", provider);
    } catch (NoSuchAlgorithmException e) {
      kept = null;
    }
  }

  static void useIt() throws GeneralSecurityException {
    kept.initSign(key);
  }

  static boolean exists() {
    try {
      Signature.getInstance("SHA256withECDSAinP1363Format", provider);
      return true;
    } catch (NoSuchAlgorithmException e) {
      return false;
    }
  }

  static boolean askAndUse() throws GeneralSecurityException {
    kept = Signature.getInstance("SHA256withECDSAinP1363Format", provider);
    useIt();
    return true;
  }

  static void useAnother() throws GeneralSecurityException {
    Signature.getInstance("SHA256withECDSA", provider).initSign(key);
  }

  @Test
  static void testThatAsks() {
    ask();
  }

  @Test
  static void testThatFallsBack() throws GeneralSecurityException {
    ask();
    useAnother();
  }
}
