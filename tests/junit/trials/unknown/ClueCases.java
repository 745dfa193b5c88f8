import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.Key;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.util.List;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.CipherOutputStream;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.X509KeyManager;
import org.acme.vault.Vault;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** Tests that fail inside a library, each for another thing that the HSM has seen. */
class ClueCases {

  static KeyStore withoutFile() throws Exception {
    if (Security.getProvider("CloudHSM") == null) {
      Security.addProvider(new CloudHsmProvider());
    }
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    return keys;
  }

  static Key key(String label) {
    try {
      return withoutFile().getKey(label, null);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void readsBytes() {
    Vault.publish(key("payroll-data"));
  }

  @Test
  void readsBytesByReflection() throws Exception {
    Vault.publishByReflection(key("payroll-data"));
  }

  @Test
  void readsBytesOnAnotherThread() {
    Vault.publishInBackground(key("payroll-data"));
  }

  @Test
  void letsTheJdkReadNumbers() throws Exception {
    Vault.convert((PrivateKey) key("payroll-signer"));
    fail("no numbers");
  }

  @Test
  void choosesTheProviderEarly() throws Exception {
    Vault.seal(key("payroll-data"));
  }

  @Test
  void castsTheKey() {
    Vault.secretOf(key("payroll-spare"));
  }

  @Test
  void storesItsOwnIv() throws Exception {
    Vault.protect(key("payroll-data"));
  }

  @Test
  void streamsHalfABlock() throws Exception {
    Cipher cipher = Cipher.getInstance("AES/CBC/NoPadding", withoutFile().getProvider());
    cipher.init(Cipher.ENCRYPT_MODE, key("payroll-data"), new IvParameterSpec(new byte[16]));
    try (var stream = new CipherOutputStream(OutputStream.nullOutputStream(), cipher)) {
      stream.write(new byte[8]);
    }
  }

  @Test
  void unwrapsALongKey() throws Exception {
    Cipher sender = Cipher.getInstance("RSA/ECB/OAEPPadding", "CloudHSM");
    sender.init(Cipher.ENCRYPT_MODE, key("payroll-signer:Public"));
    Vault.recover(key("payroll-signer"), sender.doFinal(new byte[64]));
  }

  @Test
  void dropsARefusal() {
    Vault.sealQuietly(key("payroll-sealed"));
  }

  @Test
  void dropsARefusalOnAnotherThread() throws Exception {
    Vault.entryInBackground(withoutFile(), "payroll-signer");
  }

  @Test
  void loadsOnAnotherThread() throws Exception {
    withoutFile();
    assertNotNull(Vault.keyInBackground("payroll-missing"));
  }

  @Test
  void hasAFailingStream() throws Exception {
    var stream =
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw new IOException("a secret of the stream");
          }
        };
    withoutFile().load(stream, "changeit".toCharArray());
  }

  @Test
  void offersNoChain() throws Exception {
    KeyManagerFactory factory = KeyManagerFactory.getInstance("PKIX");
    factory.init(withoutFile(), null);
    var manager = (X509KeyManager) factory.getKeyManagers()[0];
    assertNotNull(manager.chooseServerAlias("RSA", null, null));
  }

  @Test
  void neverUsesTheKey() {
    assertEquals("EC", key("payroll-signer").getAlgorithm());
  }

  @Test
  void findsNoKey() {
    Vault.publish(key("payroll-missing"));
  }

  @Test
  void hasAPinWithoutUser() throws Exception {
    String configuration = System.getProperty("hsmbridge.sunpkcs11.config");
    Provider token = Security.getProvider("SunPKCS11").configure(configuration);
    KeyStore.getInstance("PKCS11", token).load(null, "test-password".toCharArray());
  }

  @TestFactory
  List<DynamicTest> makesTests() {
    return List.of(DynamicTest.dynamicTest("one", () -> Vault.publish(key("payroll-data"))));
  }

  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class Unrelated {
    @Test
    void firstPassesWithNull() {
      assertThrows(NullPointerException.class, () -> Vault.publish(key("payroll-data")));
    }

    @Test
    void thenUsesItsKey() {
      Vault.sealQuietly(key("payroll-data"));
      fail("another reason");
    }
  }

  static class ChainAddedLater {
    @Test
    void offersOneChain() throws Exception {
      KeyStore file = withoutFile();
      try (InputStream stream = new FileInputStream(System.getProperty("hsmbridge.keystore"))) {
        file.load(stream, "changeit".toCharArray());
      }
      KeyStore keys = withoutFile();
      assertNull(keys.getCertificate("payroll-signer"));
      var chain = file.getCertificateChain("payroll-signer");
      keys.setKeyEntry("payroll-signer", key("payroll-signer"), null, chain);
      KeyManagerFactory.getInstance("SunX509").init(keys, null);
      fail("another reason");
    }
  }

  static class Deletions {
    @Test
    void byTheLibrary() throws Exception {
      Vault.wipe(newKey("first", true));
    }

    @Test
    void byTheTeam() throws Exception {
      newKey("second", true).destroy();
    }

    @Test
    void ofASessionKey() throws Exception {
      Vault.wipe(newKey("third", false));
    }

    @Test
    void byTheTeamsReference() throws Exception {
      assertDoesNotThrow(newKey("fourth", true)::destroy);
      Vault.run(newKey("fifth", true)::destroy);
    }

    private static SecretKey newKey(String label, boolean isPersistent) throws Exception {
      withoutFile();
      var attributes = new KeyAttributesMap();
      attributes.put(KeyAttribute.LABEL, label);
      attributes.put(KeyAttribute.SIZE, 256);
      attributes.put(KeyAttribute.TOKEN, isPersistent);
      KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
      generator.init(attributes);
      return generator.generateKey();
    }
  }

  static class Insistent {
    @Test
    void readsBytesAgainAndAgain() {
      Vault.insist(key("payroll-data"));
    }
  }

  static class Preferred {
    @Test
    void seals() throws Exception {
      Vault.seal(key("payroll-data"));
      assertEquals(Map.of("encrypt", 1L), TestHsm.current().operations("payroll-data"));
    }

    @Test
    void sealsWithKeyInSoftware() throws Exception {
      withoutFile(); // registers the provider
      Vault.seal(new SecretKeySpec(new byte[32], "AES"));
    }
  }

  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class QuietStart {
    static final String PUBLISHED = start();

    static String start() {
      return Vault.tryToPublish(key("payroll-data"));
    }

    @Test
    void firstPasses() {}

    @Test
    void thenFails() {
      assertNotNull(PUBLISHED);
    }
  }

  static class FailedSetUp {
    @BeforeAll
    static void start() {
      Vault.publish(key("payroll-data"));
    }

    @Test
    void neverRuns() {}
  }

  @ExtendWith(SpringExtension.class)
  @ContextConfiguration
  static class FailedContext {
    @Configuration
    static class Beans {
      @Bean
      String published() {
        return Vault.publish(key("payroll-data"));
      }
    }

    @Test
    void starts() {}
  }

  /** These two run without hsmbridge.properties. */
  @CloudHsmTest
  static class Annotated {
    @Test
    void findsNoKey() {
      Vault.publish(key("payroll-data"));
    }
  }

  static class Temporary {
    @Test
    @SuppressWarnings("try")
    void findsNoKey() throws Exception {
      try (TemporaryHsm hsm = new TemporaryHsm()) {
        Vault.publish(key("payroll-data"));
      }
    }
  }

  /** A program without tests, which gives up without a word. */
  public static void main(String[] label) throws Exception {
    try {
      Vault.entryInBackground(withoutFile(), label[0]);
    } catch (IllegalStateException e) {
      Vault.tryToPublish(key(label[0]));
    }
  }
}
