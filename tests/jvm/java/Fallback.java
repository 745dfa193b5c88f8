import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Signature;
import java.util.Collections;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Calls the methods that its arguments name, by reflection as a framework does. */
public class Fallback {

  @Retention(RetentionPolicy.RUNTIME)
  @interface Test {}

  /** Asks once, when the class is initialised. */
  static class StartUp {
    static final boolean EXISTS = exists();
  }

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

  static void useAnotherByOid() throws GeneralSecurityException {
    Signature.getInstance("1.2.840.10045.4.3.2", provider).initSign(key);
  }

  static void useRsa() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", provider);
    generator.initialize(2048);
    Signature.getInstance("SHA256withRSA", provider).initSign(generator.generateKeyPair().getPrivate());
  }

  static void askOften() {
    for (int i = 0; i < 300; i++) {
      ask();
    }
  }

  static void findService() {
    Objects.requireNonNull(provider.getService("Signature", "SHA256withECDSAinP1363Format"));
  }

  static void findServiceByOid() {
    Objects.requireNonNull(provider.getService("Signature", "1.2.840.10045.4.3.2"));
  }

  static void findNoService() {
    if (provider.getService("Signature", "SHA256withECDSAinP1363Format") != null) {
      throw new AssertionError("The provider has the service.");
    }
  }

  static void fallBackInThreads() throws Exception {
    inThreads(() -> {
      ask();
      useAnother();
      return null;
    });
  }

  static void useAnotherInThreads() throws Exception {
    inThreads(() -> {
      useAnother();
      return null;
    });
  }

  private static void inThreads(Callable<Void> task) throws Exception {
    ExecutorService pool = Executors.newFixedThreadPool(8);
    try {
      for (Future<Void> result : pool.invokeAll(Collections.nCopies(400, task))) {
        result.get();
      }
    } finally {
      pool.shutdown();
    }
  }

  @Test
  static boolean testThatStartsUp() {
    return StartUp.EXISTS;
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
