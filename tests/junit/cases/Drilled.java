import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.testing.Drill;
import io.hsmbridge.testing.Outcome;
import io.hsmbridge.testing.TestHsm;
import java.io.OutputStream;
import java.security.Key;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Security;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import org.junit.jupiter.api.Test;

/** Drills in tests that are judged. They run with hsmbridge.properties, and without it. */
@CloudHsmTest(hsms = 3)
class Drilled {
  private static final byte[] DATA = new byte[16];

  private record Sealed(byte[] iv, byte[] data) {}

  private record Vault(Key key) {
    static Vault start() throws Exception {
      return start(true);
    }

    static Vault start(boolean isPersistent) throws Exception {
      connect();
      Key found = App.keys().getKey("master", null);
      return new Vault(found == null ? generate("master", isPersistent) : found);
    }

    Sealed encrypt(byte[] data) throws Exception {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
      cipher.init(Cipher.ENCRYPT_MODE, key);
      byte[] encrypted = cipher.doFinal(data);
      return new Sealed(cipher.getIV(), encrypted);
    }

    byte[] decrypt(Sealed sealed) throws Exception {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
      cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(128, sealed.iv()));
      return cipher.doFinal(sealed.data());
    }
  }

  private static void connect() throws Exception {
    logIn(Program.startAt(Security.getProviders().length + 1));
  }

  private static void logIn(Provider provider) throws Exception {
    if (System.getProperty("HSM_USER") == null) {
      Program.login(provider, Program.PIN);
    }
  }

  private static SecretKey generate(String label, boolean isPersistent) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(
        new KeyAttributesMapBuilder()
            .put(KeyAttribute.LABEL, label)
            .put(KeyAttribute.SIZE, 256)
            .put(KeyAttribute.TOKEN, isPersistent)
            .build());
    return generator.generateKey();
  }

  private static void assertSurvived(Outcome outcome) {
    assertTrue(outcome.survived(), outcome::toString);
  }

  @Test
  void oldDataDecryptsAfterARestart(TestHsm hsm) throws Exception {
    var stored = Vault.start().encrypt(DATA);

    Drill.Program read = () -> assertArrayEquals(DATA, Vault.start().decrypt(stored));
    Outcome outcome = hsm.drill(Drill.RESTART, read);
    assertTrue(outcome.survived(), outcome::toString);
  }

  @Test
  void dataUnderASessionKeyIsLost(TestHsm hsm) throws Exception {
    Provider own = hsm.provider();
    var stored = Vault.start(false).encrypt(DATA);

    Outcome outcome = hsm.drill(Drill.RESTART, () -> Vault.start(false).decrypt(stored));

    assertEquals(0, outcome.succeeded());
    assertTrue(outcome.errors().get(0) instanceof AEADBadTagException, outcome::toString);
    assertNotNull(KeyGenerator.getInstance("AES", own).generateKey());
  }

  @Test
  void onlyAStoredEntryStays(TestHsm hsm) throws Exception {
    connect();
    KeyStore keys = App.keys();
    Key software = KeyGenerator.getInstance("AES", "SunJCE").generateKey();
    keys.setKeyEntry("master", software, null, null);
    var stored = new Vault(keys.getKey("master", null)).encrypt(DATA);
    Drill.Program read = () -> new Vault(App.keys().getKey("master", null)).decrypt(stored);
    assertFalse(hsm.drill(Drill.RESTART, read).survived());

    keys = App.keys();
    keys.setKeyEntry("master", software, null, null);
    keys.store(OutputStream.nullOutputStream(), "a password".toCharArray());
    assertSurvived(hsm.drill(Drill.RESTART, read));
  }

  @Test
  void logsInToTheRegisteredProviderAgain(TestHsm hsm) throws Exception {
    Vault vault = Vault.start();
    Drill.Program start =
        () -> {
          logIn(Security.getProvider("CloudHSM"));
          vault.encrypt(DATA);
        };

    assertSurvived(hsm.drill(Drill.RESTART, start));
  }

  @Test
  void startsAreNoHabit(TestHsm hsm) throws Exception {
    var stored = Vault.start().encrypt(DATA);

    for (int drill = 0; drill < 8; drill++) {
      assertSurvived(hsm.drill(Drill.RESTART, () -> Vault.start().decrypt(stored)));
    }
  }

  /** Fails, as it would without the drill. */
  @Test
  void createsTwoProvidersInOneStart(TestHsm hsm) {
    hsm.drill(
        Drill.RESTART,
        () -> {
          Vault.start();
          logIn(new CloudHsmProvider());
        });
  }

  @Test
  void beginningAnewCausesNoFinding(TestHsm hsm) throws Exception {
    Vault.start();
    Drill.Program request =
        () -> {
          new Vault(App.keys().getKey("master", null)).encrypt(DATA);
          SecretKey key = generate("data", false);
          for (int row = 0; row < 25; row++) {
            new Vault(key).encrypt(DATA);
          }
          key.destroy();
        };
    Drill.Program retried =
        () -> {
          try {
            request.call();
          } catch (Exception e) {
            request.call();
          }
        };

    Outcome outcome = hsm.drill(Drill.LOSE_HSM, retried);

    assertSurvived(outcome);
    assertEquals(25 + 9, outcome.calls());
  }

  @Test
  void aPublicKeyInSoftwareIsNotLost(TestHsm hsm) throws Exception {
    connect();
    Key key = KeyPairGenerator.getInstance("RSA", "SunRsaSign").generateKeyPair().getPublic();
    Drill.Program encrypt =
        () -> {
          Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding", "CloudHSM");
          cipher.init(Cipher.ENCRYPT_MODE, key);
          cipher.doFinal(DATA);
        };

    assertSurvived(hsm.drill(Drill.LOSE_HSM, encrypt));
  }

  @Test
  void thePatienceLimitsTheWait(TestHsm hsm) {
    FutureTask<Vault> startsOnce = new FutureTask<>(Vault::start);
    Drill.Program call =
        () -> {
          startsOnce.run();
          startsOnce.get();
        };

    Outcome outcome = hsm.drill(Drill.REFUSE_LOGIN, call, Duration.ofSeconds(5));

    assertTrue(outcome.recovered(), outcome::toString);
    assertTrue(outcome.toString().contains("stopped trying"), outcome::toString);
    assertTrue(outcome.errors().size() < 100, "There are at most ten calls a second");
    assertThrows(
        IllegalArgumentException.class, () -> hsm.drill(Drill.REFUSE_LOGIN, call, Duration.ZERO));
  }
}
