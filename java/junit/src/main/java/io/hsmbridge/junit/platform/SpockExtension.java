package io.hsmbridge.junit.platform;

import io.hsmbridge.run.FailedTests;
import io.hsmbridge.run.Failure;
import io.hsmbridge.run.LoginMode;
import io.hsmbridge.run.RunChecks;
import java.util.List;
import java.util.Optional;
import org.spockframework.runtime.extension.IGlobalExtension;
import org.spockframework.runtime.extension.IMethodInvocation;
import org.spockframework.runtime.model.SpecInfo;

/**
 * With {@code hsmbridge.properties}, fails a feature of Spock for its findings. Only Spock loads
 * it.
 */
public final class SpockExtension implements IGlobalExtension {

  /** Creates the extension. */
  public SpockExtension() {}

  @Override
  public void visitSpec(SpecInfo spec) {
    spec.getAllFeatures()
        .forEach(feature -> feature.addIterationInterceptor(SpockExtension::judge));
  }

  private static void judge(IMethodInvocation iteration) throws Throwable {
    iteration.proceed();

    String test =
        iteration.getSpec().getReflection().getName() + "." + iteration.getFeature().getName();
    Optional<AssertionError> error =
        RunChecks.checkByFile(LoginMode.ofJvm(), test)
            .map(failure -> failure.asError(List.of(Failure.Form.FILE), null))
            .or(FailedTests::errorOfRunning);
    if (error.isPresent()) {
      throw error.get();
    }
  }
}
