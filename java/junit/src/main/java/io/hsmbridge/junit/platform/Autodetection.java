package io.hsmbridge.junit.platform;

import io.hsmbridge.junit.RunExtension;
import java.util.HashSet;
import java.util.ServiceLoader;
import java.util.Set;
import org.junit.jupiter.api.extension.Extension;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Has Jupiter find {@link RunExtension}, and no other library's extension; see "Automatic Extension
 * Registration" in JUnit's user guide. Where that is not possible, findings fail the run at its
 * end.
 *
 * <p>That takes two system properties, which Jupiter reads just before its engine starts. They
 * would also apply to a suite that makes its own choice, and to a launcher in a test. So they are
 * gone while such a suite or Jupiter runs.
 */
final class Autodetection implements TestExecutionListener {

  private static final String ENABLED = "junit.jupiter.extensions.autodetection.enabled";
  private static final String INCLUDE = "junit.jupiter.extensions.autodetection.include";

  /** It came with JUnit 5.12, as {@link #INCLUDE} did. */
  private static final String NEW_CLASS =
      "org.junit.jupiter.api.extension.TestInstantiationAwareExtension";

  /** The running engines and suites that must not see the properties. */
  private final Set<TestIdentifier> hiding = new HashSet<>();

  private boolean isWanted;
  private boolean isSet;

  /** The project's own value, while ours is set; null if it has none. */
  private String included;

  @Override
  public synchronized void testPlanExecutionStarted(TestPlan plan) {
    isWanted = plan.getConfigurationParameters().get(ENABLED).isEmpty() && findsOnlyOurs();
    update();
  }

  @Override
  public synchronized void executionStarted(TestIdentifier test) {
    if (isWanted && test.isContainer() && (isJupiter(test) || isSuiteThatChooses(test))) {
      hiding.add(test);
      update();
    }
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    hiding.remove(test);
    update();
  }

  @Override
  public synchronized void testPlanExecutionFinished(TestPlan plan) {
    isWanted = false;
    update();
  }

  private void update() {
    if (isSet == (isWanted && hiding.isEmpty())) {
      return;
    }

    isSet = !isSet;
    if (isSet) {
      System.setProperty(ENABLED, "true");
      included = System.setProperty(INCLUDE, RunExtension.class.getName());
      return;
    }
    System.clearProperty(ENABLED);
    System.clearProperty(INCLUDE);
    if (included != null) {
      System.setProperty(INCLUDE, included);
    }
  }

  private static boolean findsOnlyOurs() {
    return ReflectionSupport.tryToLoadClass(NEW_CLASS).toOptional().isPresent()
        || ServiceLoader.load(Extension.class).stream().count() == 1;
  }

  private static boolean isJupiter(TestIdentifier test) {
    UniqueId.Segment last = test.getUniqueIdObject().getLastSegment();
    return last.getType().equals("engine") && last.getValue().equals("junit-jupiter");
  }

  private static boolean isSuiteThatChooses(TestIdentifier test) {
    return test.getUniqueIdObject().getLastSegment().getType().equals("suite")
        && test.getSource().orElse(null) instanceof ClassSource suite
        && SuiteParameters.has(suite.getJavaClass(), ENABLED);
  }
}
