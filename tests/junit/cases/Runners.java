import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.security.Provider;
import java.security.Security;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** What builds and other extensions do around tests; test_runners.py runs these classes. */
public final class Runners {

  private static final Set<String> STARTED = new HashSet<>();

  private Runners() {}

  /** Returns whether this JVM runs some start-up code for the first time. */
  public static boolean isFirst(String code) {
    return STARTED.add(code);
  }

  /** Meets a refusal once in a JVM, and hides it. */
  public static void startOnce(String code) {
    if (isFirst(code)) {
      assertThrows(Exception.class, Runners::askForP1363);
    }
  }

  static void askForP1363() throws Exception {
    java.security.Signature.getInstance("SHA256withECDSAinP1363Format", TestHsm.current().provider());
  }

  /** Makes an exception a skipped test, as extensions do that retry. */
  static class Retrying implements TestExecutionExceptionHandler {
    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable thrown) {
      abort("The next attempt decides");
    }
  }

  static class Repeated {
    @Test
    void hasAFinding() {
      startOnce(getClass() + " test");
    }

    @Test
    void isFlaky() {
      assertFalse(isFirst(getClass() + " flake"));
    }

    @Test
    @ExtendWith(Retrying.class)
    void isRetried() throws Exception {
      if (isFirst(getClass() + " retry")) {
        askForP1363();
      }
    }

    @TestFactory
    List<DynamicTest> hasDynamicTests() {
      Executable skips =
          () -> {
            startOnce(getClass() + " skipped");
            abort();
          };
      return List.of(dynamicTest("ends", () -> startOnce(getClass() + " dynamic")), dynamicTest("skips", skips));
    }
  }

  @CloudHsmTest
  static class RepeatedAnnotated extends Repeated {}

  @CloudHsmTest
  static class InSetUp {
    @BeforeAll
    static void start() {
      startOnce("set-up");
    }

    @Test
    void neverRuns() {}
  }

  static class Asserting {
    @Test
    void hasAFinding() {
      try (TemporaryHsm hsm = new TemporaryHsm()) {
        startOnce("asserting");
        hsm.assertNoFindings();
      }
    }

    @Test
    void expectsAFindingAndIsFlaky() {
      try (TemporaryHsm hsm = new TemporaryHsm()) {
        assertThrows(Exception.class, Runners::askForP1363);
        assertThrows(AssertionError.class, hsm::assertNoFindings);
        hsm.assertNoFindings();
      }
      assertFalse(isFirst("expecting"));
    }
  }

  static class SunResolver implements ParameterResolver {
    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
      return parameter.getParameter().getType() == Provider.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
      return Security.getProvider("SUN");
    }
  }

  @CloudHsmTest
  static class Parameters {
    static List<Arguments> providers() {
      return List.of(Arguments.of("SUN", Security.getProvider("SUN")));
    }

    static List<Arguments> hsms() {
      return List.of(Arguments.of("none", null));
    }

    @ParameterizedTest
    @MethodSource("providers")
    void comeFromTheSourceAndThenFromUs(String name, Provider ofSource, Provider ours) {
      assertEquals(name, ofSource.getName());
      assertEquals("CloudHSM", ours.getName());
    }

    @ParameterizedTest
    @MethodSource("hsms")
    void mayBeTheHsm(String name, TestHsm ofSource) {
      assertEquals(null, ofSource);
    }
  }

  @CloudHsmTest
  @ExtendWith(SunResolver.class)
  static class OwnResolver {
    @Test
    void suppliesTheProvider(Provider provider, TestHsm hsm) {
      assertEquals("SUN", provider.getName());
    }
  }

  @CloudHsmTest
  static class Admin {
    @Test
    void logsIn(TemporaryHsm hsm) throws Exception {
      var command = new ProcessBuilder("hsmbridge", "user", "create", "--username", "bob", "--role", "crypto-user", "--password", "test-password");
      command.environment().put("HSMBRIDGE_HOME", hsm.home().toString());
      command.environment().put("CLOUDHSM_ROLE", "admin");
      command.environment().put("CLOUDHSM_PIN", hsm.adminUser() + ":" + hsm.adminPassword());

      assertEquals(0, command.inheritIO().start().waitFor());
    }
  }

  static void killHsms() {
    for (ProcessHandle child : ProcessHandle.current().children().toList()) {
      child.destroyForcibly();
      child.onExit().join();
    }
  }

  @CloudHsmTest
  static class Killed {
    @Test
    void losesItsHsm(Provider provider) {
      killHsms();
    }
  }

  static class NextProcess {
    @Test
    void removesTheFolderOfTheKilledOne() {
      new TemporaryHsm().close();
    }
  }

  static class KilledTemporary {
    @Test
    void isToldByEachCall() {
      TemporaryHsm hsm = new TemporaryHsm();
      killHsms();

      List<Executable> calls = List.of(() -> App.create("key"), CloudHsmProvider::new, hsm::assertNoFindings, hsm::close);
      for (Executable call : calls) {
        String message = assertThrows(Exception.class, call).getMessage();
        assertTrue(message.contains("It was killed"), message);
      }

      try (TemporaryHsm next = new TemporaryHsm()) {
        App.create("key");
        next.assertNoFindings();
        assertTrue(assertThrows(IllegalStateException.class, hsm::report).getMessage().contains("It was killed"));
      }
    }
  }
}
