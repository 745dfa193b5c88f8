import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.jni.exception.AccountAlreadyLoggedInException;
import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.junit.AcceptFinding;
import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.junit.ExpectFinding;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.net.URL;
import java.net.URLClassLoader;
import java.security.Key;
import java.security.KeyStore;
import java.security.NoSuchProviderException;
import java.security.Provider;
import java.security.Security;
import java.util.List;
import java.util.Map;
import javax.crypto.KeyGenerator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Tests of a run that has hsmbridge.properties; test_file.py has the file, and their order. */
final class WithFile {

  static class WithoutHsm {
    @Test
    void startsNoProcess() {
      assertEquals(List.of(), ProcessHandle.current().children().toList());
    }
  }

  @CloudHsmTest
  static class Forgetful {
    @Test
    void hasNoRegisteredProvider() {
      assertThrows(NoSuchProviderException.class, () -> KeyGenerator.getInstance("AES", "CloudHSM"));
    }

    @Test
    void hasNoLogin() throws Exception {
      Provider provider = new CloudHsmProvider();
      var refusal = assertThrows(AuthenticationException.class, () -> Program.generate("AES", provider));
      assertTrue(refusal.getMessage().contains("`environment-login = USER` in hsmbridge.properties"));
    }

    @Test
    void getsAProviderThatIsNotRegistered(Provider provider) throws Exception {
      Program.generate("AES", provider);
      assertNull(Security.getProvider("CloudHSM"));
    }
  }

  static class Sharing {
    @RepeatedTest(2)
    void startsAgainAndKeepsItsKeys(RepetitionInfo run, TestHsm hsm) throws Exception {
      Program.start();
      App.create("key " + run.getCurrentRepetition());

      assertEquals(run.getCurrentRepetition(), App.labels().size());
      assertEquals(Program.PIN, hsm.user() + ":" + hsm.password());
    }
  }

  static class Restarting {
    @Test
    void needsTheRightPassword() {
      var refusal = assertThrows(FailedLoginException.class, () -> Program.start("orders:another-one"));
      assertTrue(refusal.getMessage().contains("`user.NAME = PASSWORD` in hsmbridge.properties"));
    }

    @Test
    void cannotLogInTwiceInOneTest() throws Exception {
      Program.start();
      assertThrows(AccountAlreadyLoggedInException.class, Program::start);
    }

    @RepeatedTest(2)
    void replacesTheProviderOfAnEarlierTest() throws Exception {
      Provider provider = Program.startAt(0);
      assertSame(provider, Security.getProvider("CloudHSM"));
      Program.login(provider, Program.PIN);
    }

    @Test
    void hasTheOtherUserAndTheSwitch() throws Exception {
      Program.start();
      assertEquals(32, Program.agree());
      Program.login(Program.connect("127.0.0.1", 9, "/etc/no such.crt"), "batch:other password");
    }
  }

  static class StartingInAField {
    private final Provider provider = Program.startAt(0);

    StartingInAField() throws Exception {
      Program.start();
    }

    @RepeatedTest(2)
    void hasANewStart() {
      assertSame(provider, Security.getProvider("CloudHSM"));
    }
  }

  static class LoggingInForEachRequest {
    @BeforeAll
    static void start() throws Exception {
      Program.start();
    }

    @RepeatedTest(2)
    void isRefusedAsInProduction() {
      Provider provider = Security.getProvider("CloudHSM");
      assertThrows(AccountAlreadyLoggedInException.class, () -> Program.login(provider, Program.PIN));
    }
  }

  @CloudHsmTest
  static class RollingBack {
    @BeforeAll
    static void start() throws Exception {
      Program.start();
      App.create("class");
    }

    @RepeatedTest(2)
    void hasTheSharedHsm() throws Exception {
      assertEquals(List.of("class", "key 1", "key 2"), App.labels());
      App.create("test");
    }
  }

  static class AfterRollback {
    @Test
    void hasOnlyTheSharedKeys() throws Exception {
      assertEquals(List.of("key 1", "key 2"), App.labels());
    }
  }

  @CloudHsmTest(hsms = 3)
  @ExpectFinding(name = "fips-triple-des", reason = "It shows the mode")
  static class Overriding {
    @BeforeEach
    void start() throws Exception {
      Program.start();
    }

    @Test
    void keepsTheModeAndTheSwitchOfTheFile() throws Exception {
      assertEquals(List.of(), App.labels());
      assertEquals(32, Program.agree());
      assertThrows(RuntimeException.class, () -> Program.generate("DESede", Security.getProvider("CloudHSM")));
    }

    @Test
    @CloudHsmTest(clusterMode = "non-fips")
    void overridesTheMode() throws Exception {
      Program.generate("DESede", Security.getProvider("CloudHSM"));
    }
  }

  /** A program that registers its provider once for the JVM. */
  private static final class StaticStart {
    static {
      try {
        Program.login(Program.startAt(0), Program.PIN);
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }

    static Key create() {
      return App.create("test");
    }
  }

  @CloudHsmTest
  static class StartingOnce {
    @RepeatedTest(2)
    void keepsItsProvider() throws Exception {
      App.use(StaticStart.create());
    }
  }

  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class Judged {
    @BeforeEach
    void start() throws Exception {
      Program.start();
    }

    @Test
    @AcceptFinding(name = "ecdsa-p1363", reason = "Only here")
    void accepts() throws Exception {
      App.signForTheBrowser();
    }

    @Test
    void isRefused() throws Exception {
      App.signForTheBrowser();
    }

    @Test
    void hasAnAcceptedHabit() throws Exception {
      App.searchEachTime();
    }

    @Test
    void swallowsTheRefusal() {
      Program.swallowRefusal();
    }

    @Test
    void usesAnotherClassLoader() throws Exception {
      URL jar = CloudHsmProvider.class.getProtectionDomain().getCodeSource().getLocation();
      try (var loader = new URLClassLoader(new URL[] {jar}, ClassLoader.getPlatformClassLoader())) {
        Class<?> type = loader.loadClass(CloudHsmProvider.class.getName());
        Provider provider = (Provider) type.getConstructor().newInstance();
        Program.login(provider, Program.PIN);

        KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
        keys.load(null, null);
        assertTrue(keys.containsAlias("key 1"));
        Program.swallowRefusal(provider);
      }
    }

    @Test
    void wantsNothing() {}
  }

  /** Starts the application before all tests, as Micronaut's extension does. */
  static class Framework implements BeforeAllCallback {
    @Override
    public void beforeAll(ExtensionContext context) throws Exception {
      Program.start();
      Program.swallowRefusal();
    }
  }

  @ExtendWith(Framework.class)
  static class RefusedAtStart {
    @Test
    void doesNothing() {}
  }

  static class FromEnvironment {
    @Test
    void isLoggedIn(TestHsm hsm) throws Exception {
      Provider provider = new CloudHsmProvider();
      Program.generate("AES", provider);

      assertEquals("batch", hsm.user());
      var refusal = assertThrows(IllegalStateException.class, () -> Program.login(provider, Program.PIN));
      assertTrue(refusal.getMessage().contains("remove environment-login from hsmbridge.properties"));
    }
  }

  @CloudHsmTest(hsms = 4)
  static class StartingOnceForAnotherCluster {
    @Test
    void hasNoProvider() {
      StaticStart.create();
    }
  }

  /** Starts this class in a JVM that has the file too. */
  static class WithChild {
    public static void main(String[] address) throws Exception {
      Provider provider =
          address.length == 0
              ? new CloudHsmProvider()
              : Program.connect(address[0], Integer.parseInt(address[1]), address[2]);
      Program.login(provider, Program.PIN);
      Program.swallowRefusal(provider);
    }

    private static ProcessBuilder child(String... arguments) {
      String java = ProcessHandle.current().info().command().orElseThrow();
      var child = new ProcessBuilder(java, "-cp", System.getProperty("java.class.path"), WithChild.class.getName());
      child.command().addAll(List.of(arguments));
      return child.inheritIO();
    }

    @Test
    void givesItTheAddress(TestHsm hsm) throws Exception {
      assertEquals(0, child(hsm.host(), "" + hsm.port(), hsm.caFile().toString()).start().waitFor());
    }

    @Test
    void givesItTheHome(TemporaryHsm hsm) throws Exception {
      ProcessBuilder child = child();
      child.environment().put("HSMBRIDGE_HOME", hsm.home().toString());
      assertEquals(0, child.start().waitFor());
    }
  }

  @CloudHsmTest(hsms = 4)
  static class FromJavaSecurity {
    @Test
    void hasAProviderForItsOwnHsm(TestHsm hsm) throws Exception {
      App.create("key");
      assertEquals(Map.of("generate", 1L), hsm.operations("key"));
    }
  }

  static class HidingAnError {
    @Test
    void passesForTheProgram() {
      assertThrows(Exception.class, CloudHsmProvider::new);
    }
  }
}
