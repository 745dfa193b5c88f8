import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.security.Security;
import java.util.Base64;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs classes with JUnit, and prints a line for each test and for each container that fails. */
public final class RunTests implements TestExecutionListener {

  /** With -Dsessions=2, all run again in a new launcher session. */
  public static void main(String[] classes) {
    for (int session = 0; session < Integer.getInteger("sessions", 1); session++) {
      var selectors = Stream.of(classes).map(name -> selectClass(name)).toList();
      var request = LauncherDiscoveryRequestBuilder.request().selectors(selectors).build();
      try {
        LauncherFactory.create().execute(request, new RunTests());
      } catch (IllegalStateException e) {
        System.out.println("END " + encode(e.getMessage()));
      }
    }

    System.out.println("LEFT " + Security.getProvider("CloudHSM") + " " + System.getProperty("HSM_USER"));
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    StringWriter trace = new StringWriter();
    result.getThrowable().ifPresent(thrown -> thrown.printStackTrace(new PrintWriter(trace)));

    if (test.isTest() || result.getThrowable().isPresent()) {
      System.out.println("RESULT " + nameOf(test).replace(' ', '_') + " " + encode(trace.toString()));
    }
  }

  private static String encode(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String nameOf(TestIdentifier test) {
    Object source = test.getSource().orElse(null);
    if (source instanceof MethodSource method) {
      return method.getClassName() + "." + method.getMethodName();
    }
    return source instanceof ClassSource type ? type.getClassName() : test.getUniqueId();
  }
}
