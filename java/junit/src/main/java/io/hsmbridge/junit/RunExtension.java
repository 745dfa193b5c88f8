package io.hsmbridge.junit;

import io.hsmbridge.run.LoginMode;
import io.hsmbridge.run.RunChecks;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.util.Optional;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;

/**
 * With {@code hsmbridge.properties}, fails a test that has no annotation for its findings. It is
 * public only so that JUnit can find it.
 *
 * @hidden
 */
public final class RunExtension extends JudgingExtension implements ExecutionCondition {

  /** Creates the extension. */
  public RunExtension() {}

  /** Disables nothing. This is the only callback that comes before each framework's start. */
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    if (mode == LoginMode.PROGRAM && context.getTestMethod().isEmpty()) {
      requireNoSdk3(context);
    }
    return ConditionEvaluationResult.enabled(null);
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return (type == TestHsm.class || type == TemporaryHsm.class)
        && mode == LoginMode.PROGRAM
        && Settings.of(mode, context).isEmpty()
        && !OtherResolvers.supply(parameter, context);
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return TestHsm.current();
  }

  @Override
  Optional<AssertionError> check(ExtensionContext test, Throwable thrown) {
    return RunChecks.checkByFile(mode, Findings.nameOf(test))
        .map(failure -> Findings.errorFor(failure, mode, test, thrown));
  }
}
