package io.hsmbridge.junit;

import io.hsmbridge.context.TestProperties;
import io.hsmbridge.run.RunChecks;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.lang.reflect.Method;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * With {@code hsmbridge.properties}, fails a test that has no annotation for its findings. It is
 * public only so that JUnit can find it.
 *
 * @hidden
 */
public final class RunExtension
    implements ParameterResolver, InvocationInterceptor, AfterEachCallback, AfterAllCallback {

  /** Creates the extension. */
  public RunExtension() {}

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return (type == TestHsm.class || type == TemporaryHsm.class)
        && TestProperties.exists()
        && Settings.of(context).isEmpty();
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return TestHsm.current();
  }

  @Override
  public void interceptBeforeAllMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    proceed(call, context);
    requireNoFindings(context);
  }

  @Override
  public void interceptBeforeEachMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    proceed(call, context);
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    proceed(call, context);
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    proceed(call, context);
  }

  @Override
  public void interceptDynamicTest(
      Invocation<Void> call, DynamicTestInvocationContext test, ExtensionContext context)
      throws Throwable {
    proceed(call, context);
    requireNoFindings(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    requireNoFindings(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    requireNoFindings(context);
  }

  private static void proceed(Invocation<Void> call, ExtensionContext context) throws Throwable {
    Findings.proceed(call, thrown -> check(context, thrown));
  }

  private static void requireNoFindings(ExtensionContext context) {
    Findings.requireNone(check(context, null));
  }

  private static Optional<AssertionError> check(ExtensionContext test, Throwable thrown) {
    return RunChecks.checkByFile(Findings.nameOf(test))
        .map(failure -> Findings.errorFor(failure, test, thrown));
  }
}
