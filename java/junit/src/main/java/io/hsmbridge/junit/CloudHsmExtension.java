package io.hsmbridge.junit;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.fixture.Preloading;
import io.hsmbridge.fixture.ProviderJar;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.security.Provider;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;

/**
 * Ties a {@link Scope} to each class and test with annotations of this package. Which callback
 * comes first depends on the life cycle of the instance and on JUnit's release, so each of them
 * enters it.
 */
final class CloudHsmExtension extends JudgingExtension
    implements ExecutionCondition,
        TestInstancePreConstructCallback,
        TestTemplateInvocationContextProvider,
        BeforeEachCallback {

  /** From JUnit 5.12 on, this makes the constructor of an instance a part of its test. */
  @Override
  public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
    return ExtensionContextScope.TEST_METHOD;
  }

  /** Disables nothing. This is the only callback that comes before each framework's start. */
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    if (context.getTestMethod().isEmpty() && Settings.of(mode, context).isPresent()) {
      ProviderJar.requireOurs();
      requireNoSdk3(context);
      Preloading.schedule();
      Scope.enterOnDemand(mode, context);
    }
    return ConditionEvaluationResult.enabled(null);
  }

  @Override
  public void beforeAll(ExtensionContext context) throws Exception {
    super.beforeAll(context);
    Optional<Scope> scope = Scope.enter(mode, context);
    if (scope.isPresent()) {
      // The first test would do this otherwise, and its end would undo the keys of static fields.
      Class<?> type = context.getRequiredTestClass();
      Class.forName(type.getName(), true, type.getClassLoader());
      Findings.requireNone(check(context, null));
    }
  }

  @Override
  public void preConstructTestInstance(
      TestInstanceFactoryContext factory, ExtensionContext context) {
    Scope.enter(mode, context);
  }

  /**
   * Makes a {@code MethodSource} a part of its parameterized test. JUnit has no other callback
   * between the decision to run such a test and the creation of its arguments.
   */
  @Override
  public boolean supportsTestTemplate(ExtensionContext context) {
    Scope.enter(mode, context);
    return false;
  }

  @Override
  public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(
      ExtensionContext context) {
    return Stream.empty();
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    Optional<Scope> scope = Scope.enter(mode, context);

    // Quarkus has injected its beans by now, and calls the test's methods past later interceptors.
    if (Framework.QUARKUS.runs(context)) {
      scope.ifPresent(Scope::beginChanges);
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    boolean isOurs = type == TestHsm.class || type == TemporaryHsm.class;
    return (isOurs || isProvider(type) && !OtherResolvers.isDeclaredFor(parameter))
        && Settings.of(mode, context).isPresent()
        && !OtherResolvers.supply(parameter, context);
  }

  private static boolean isProvider(Class<?> type) {
    return Provider.class.isAssignableFrom(type) && type.isAssignableFrom(CloudHsmProvider.class);
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    enter(context);
    TestHsm hsm = TestHsm.current();
    return isProvider(parameter.getParameter().getType()) ? hsm.provider() : hsm;
  }

  @Override
  void enter(ExtensionContext context) {
    Scope.enter(mode, context);
  }

  @Override
  void enterTest(ExtensionContext context) {
    Scope.enter(mode, context).ifPresent(Scope::beginChanges);
  }

  @Override
  Optional<AssertionError> check(ExtensionContext context, Throwable thrown) {
    return Scope.ifOpen(context).flatMap(scope -> scope.check(context, thrown));
  }

  @Override
  Optional<AssertionError> checkAtEnd(ExtensionContext context) {
    return Scope.ifOpen(context).flatMap(Scope::checkAtEnd);
  }
}
