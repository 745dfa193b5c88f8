import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.util.concurrent.Callable;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.function.Executable;

/** Gives each test one AES key twice: in the HSM, as {@code known-aes}, and in software. */
abstract class WithKnownAes {
  final SecretKey inSoftware = randomKey();
  SecretKey inHsm;

  @BeforeEach
  void importKey() throws Exception {
    var attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, "known-aes");
    attributes.put(KeyAttribute.VALUE, inSoftware.getEncoded());
    attributes.put(KeyAttribute.EXTRACTABLE, false);
    inHsm = SecretKeyFactory.getInstance("AES", Application.HSM).generateSecret(attributes);
  }

  @AfterEach
  void destroyKey() throws Exception {
    inHsm.destroy();
  }

  static SecretKey randomKey() {
    byte[] value = new byte[32];
    new SecureRandom().nextBytes(value);
    return new SecretKeySpec(value, "AES");
  }

  /** Returns a copy with one bit changed. */
  static byte[] changed(byte[] bytes, int index) {
    byte[] copy = bytes.clone();
    copy[index] ^= 1;
    return copy;
  }

  /** Runs code as if a colleague had replaced CloudHSM in it with the JDK's provider. */
  static <T> T withSwappedProvider(Callable<T> code) throws Exception {
    return withProvider(new Swapped(), code);
  }

  /** Runs code with another provider that has the name CloudHSM. */
  static <T> T withProvider(Provider provider, Callable<T> code) throws Exception {
    Security.removeProvider("CloudHSM");
    Security.addProvider(provider);
    try {
      return code.call();
    } finally {
      Security.removeProvider("CloudHSM");
      Security.addProvider(Application.HSM);
    }
  }

  /** Fails unless the code throws these words while CloudHSM is the first provider. */
  static void assertRefusesHsmFirst(String words, Executable code) {
    Security.removeProvider("CloudHSM");
    Security.insertProviderAt(Application.HSM, 1);
    try {
      assertRefuses(words, code);
    } finally {
      Security.removeProvider("CloudHSM");
      Security.addProvider(Application.HSM);
    }
  }

  /** Fails unless the code throws, and the root cause has these words. */
  static void assertRefuses(String words, Executable code) {
    Throwable cause = assertThrows(Exception.class, code);
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    assertTrue(cause.toString().contains(words), cause.toString());
  }

  private static final class Swapped extends Provider {
    private static final long serialVersionUID = 1;

    Swapped() {
      super("CloudHSM", "1", "The JDK's AES-GCM");
      Service jdk = Security.getProvider("SunJCE").getService("Cipher", "AES/GCM/NoPadding");
      putService(
          new Service(this, "Cipher", jdk.getAlgorithm(), jdk.getClassName(), null, null) {
            @Override
            public Object newInstance(Object parameter) throws NoSuchAlgorithmException {
              return jdk.newInstance(parameter);
            }
          });
    }
  }
}
