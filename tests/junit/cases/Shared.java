import static org.junit.jupiter.api.Assertions.assertEquals;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Provider;
import java.util.Collections;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that get their file from another module, or lack it. test_shared_file.py has the jars. */
final class Shared {

  private static void assertLabels(Provider provider, String... labels) throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
    keys.load(null, null);
    assertEquals(Set.of(labels), Set.copyOf(Collections.list(keys.aliases())));
  }

  static class WithTheFile {
    @Test
    void hasItsKeys() throws Exception {
      assertLabels(new CloudHsmProvider(), "data", "partner", "partner:Public");
    }

    @Test
    @CloudHsmTest(hsms = 3)
    void hasThemInAnotherCluster() throws Exception {
      hasItsKeys();
    }
  }

  @CloudHsmTest(twin = "für tests/a+b 100%.json")
  static class NamingAFile {
    @Test
    void hasTheTwinsKey(TestHsm hsm) throws Exception {
      assertLabels(hsm.provider(), "data");
    }
  }

  @CloudHsmTest(twin = "für tests")
  static class NamingAFolder extends NamingAFile {}

  /** Serves the file "packed.properties" as a framework serves one from a jar inside a jar. */
  private static final class Packed extends URLStreamHandler {
    @Override
    protected URLConnection openConnection(URL url) throws IOException {
      return Path.of("packed.properties").toUri().toURL().openConnection();
    }

    ClassLoader loader() throws MalformedURLException {
      URL file = new URL("jar", "", -1, "file:/app.jar!/lib/support.jar!/hsmbridge.properties", this);
      return new ClassLoader() {
        @Override
        protected URL findResource(String name) {
          return name.equals("hsmbridge.properties") ? file : null;
        }
      };
    }
  }

  static class InANestedJar {
    @Test
    void hasTheImportedKey() throws Exception {
      Thread.currentThread().setContextClassLoader(new Packed().loader());
      assertLabels(new CloudHsmProvider(), "partner", "partner:Public");
    }
  }

  static class Lacking {
    @Test
    void createsAProvider() throws Exception {
      new CloudHsmProvider();
    }

    @Test
    void lacksProductionsCa() throws Exception {
      Program.connect("127.0.0.1", Integer.getInteger("unused.port"), Path.of("missing.crt").toAbsolutePath());
    }

    @Test
    void reachesNoServer() throws Exception {
      Program.connect("127.0.0.1", Integer.getInteger("unused.port"), Path.of("production.crt").toAbsolutePath());
    }

    @Test
    void takesItsHsm(TestHsm hsm) {
      hsm.provider();
    }

    @Test
    void asksForItsHsm() {
      TestHsm.current();
    }

    @Test
    @CloudHsmTest
    void logsIn(TestHsm hsm) throws Exception {
      Program.login(hsm.provider(), Program.PIN);
    }

    @Test
    @CloudHsmTest
    void logsInWithoutVariables() throws Exception {
      logInWithoutVariables();
    }
  }

  static class OnItsOwnHsm {
    @Test
    void logsIn() throws Exception {
      TemporaryHsm hsm = new TemporaryHsm();
      try (hsm) {
        logInWithoutVariables();
      }
    }
  }

  static class OnTheDevelopersHsm {
    @Test
    void expectsALogin() throws Exception {
      Program.generate("AES", new CloudHsmProvider());
    }
  }

  private static void logInWithoutVariables() throws Exception {
    System.clearProperty("HSM_USER");
    System.clearProperty("HSM_PASSWORD");
    Program.login(new CloudHsmProvider(), Program.PIN);
  }
}
