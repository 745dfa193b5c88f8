package io.hsmbridge.junit;

import io.hsmbridge.run.Failure;
import io.hsmbridge.run.Failure.Form;
import io.hsmbridge.run.LoginMode;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Presents findings as the failure of a test, in the form that IDEs and CI pages know. */
final class Findings {

  private Findings() {}

  /** Returns the name by which the report knows a class or a test. */
  static String nameOf(ExtensionContext context) {
    if (context.getTestClass().isEmpty()) {
      return context.getParent().map(Findings::nameOf).orElse("");
    }
    String method = context.getTestMethod().map(each -> "." + each.getName()).orElse("");
    return context.getRequiredTestClass().getName() + method;
  }

  /** Throws an error, if there is one. */
  static void requireNone(Optional<AssertionError> error) {
    if (error.isPresent()) {
      throw error.get();
    }
  }

  /**
   * Returns an error whose stack trace is the place of the first finding, not that of the check.
   *
   * @param thrown the exception that has ended the test, or null
   */
  static AssertionError errorFor(
      Failure failure, LoginMode mode, ExtensionContext test, Throwable thrown) {
    AssertionError error = failure.asError(Form.allOf(mode), thrown);
    List<StackTraceElement> frames =
        failure.frames().isEmpty() ? List.of(frameOf(test)) : failure.frames();
    error.setStackTrace(frames.toArray(StackTraceElement[]::new));
    return error;
  }

  private static StackTraceElement frameOf(ExtensionContext test) {
    if (test.getTestClass().isEmpty()) {
      return frameOf(test.getParent().orElseThrow());
    }
    Class<?> testClass =
        test.getTestMethod()
            .<Class<?>>map(Method::getDeclaringClass)
            .orElseGet(test::getRequiredTestClass);
    String method = test.getTestMethod().map(Method::getName).orElse("<init>");
    return new StackTraceElement(testClass.getName(), method, null, -1);
  }
}
