import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.hsmbridge.testing.TestHsm;
import java.security.Key;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.ConfigurationParametersResource;
import org.junit.platform.suite.api.SelectClasses;
import org.junit.platform.suite.api.Suite;

/** A team's daily work with hsmbridge.properties. */
public final class Gate {

  private static final String ENABLED = "junit.jupiter.extensions.autodetection.enabled";

  static class Sum {
    @BeforeAll
    static void start() throws Exception {
      Program.start();
      if (App.keys().getKey("cards", null) == null) {
        App.create("cards");
      }
      App.keys().getKey("cards", null);
    }

    @Test
    void addsWrongly() {
      assertEquals(5, 2 + 2);
    }
  }

  static class Scoped {
    @BeforeAll
    static void start() throws Exception {
      Program.start();
    }

    @Test
    void signsInTheAcceptedClass() throws Exception {
      App.signForTheBrowser();
    }

    @Test
    void signsInAnotherClass() {
      Program.swallowRefusal();
    }

    @Test
    void usesASoftwareKey() throws Exception {
      App.use(new SecretKeySpec(new byte[32], "HmacSHA256"));
    }

    @Test
    void usesASoftwareKeyItself() throws Exception {
      Mac.getInstance("HmacSHA256", "CloudHSM").init(new SecretKeySpec(new byte[32], "HmacSHA256"));
    }

    @Test
    void agreesInTheAcceptedClass() throws Exception {
      assertEquals("AES", Ecdh.agree().getAlgorithm());
    }

    @Test
    void isRefusedInAnotherClass() {
      assertThrows(Exception.class, () -> Program.agreement().generateSecret("AES"));
    }

    @Test
    void reusesALabel() {
      App.create("twice");
      App.create("twice");
    }

    @Test
    void hasANote() {
      App.create("cards").getEncoded();
    }
  }

  static class Ecdh {
    static Key agree() throws Exception {
      return Program.agreement().generateSecret("AES");
    }
  }

  /** The project's own extension. */
  public static class Own implements BeforeEachCallback {
    static String lastTest;

    @Override
    public void beforeEach(ExtensionContext context) {
      lastTest = context.getRequiredTestMethod().getName();
    }
  }

  static class WithOwn {
    @Test
    void hasBothExtensions(TestHsm hsm) {
      assertEquals("hasBothExtensions", Own.lastTest);
      Own.lastTest = null;
    }
  }

  static class WithoutOwn {
    @Test
    void hasOnlyOurs(TestHsm hsm) {
      assertEquals(null, Own.lastTest);
    }
  }

  @Suite
  @SelectClasses(WithOwn.class)
  @ConfigurationParameter(key = ENABLED, value = "true")
  static class Detecting {}

  @Suite
  @SelectClasses(WithOwn.class)
  @ConfigurationParametersResource("suite.properties")
  static class DetectingByResource {}

  @Suite
  @SelectClasses(WithoutOwn.class)
  static class Plain {}

  @Suite
  @SelectClasses({Detecting.class, Plain.class})
  static class Nested {}

  static class WithLauncher {
    @Test
    void runsOtherTests() {
      var request = LauncherDiscoveryRequestBuilder.request().selectors(selectClass(WithOwn.class));
      LauncherFactory.create().execute(request.configurationParameter(ENABLED, "true").build(), new RunTests());
    }
  }
}
