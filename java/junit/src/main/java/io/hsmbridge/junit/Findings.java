package io.hsmbridge.junit;

import io.hsmbridge.run.Failure;
import io.hsmbridge.run.Failure.Form;
import io.hsmbridge.run.LoginMode;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Presents findings as the failure of a test, in the form that IDEs and CI pages know. */
final class Findings {

  /** A place is {@code CLASS.METHOD(FILE:LINE)}, perhaps with {@code from METHOD(FILE:LINE)}. */
  private static final Pattern FRAME =
      Pattern.compile("(?:^| from )(?:([^ (]+)\\.)?([^.(]+)\\(([^:()]+):(\\d{1,9})\\)");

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
    String place = failure.places().stream().findFirst().orElse("");
    error.setStackTrace(framesOf(place, test).toArray(StackTraceElement[]::new));
    return error;
  }

  private static List<StackTraceElement> framesOf(String place, ExtensionContext test) {
    if (test.getTestClass().isEmpty()) {
      return framesOf(place, test.getParent().orElseThrow());
    }
    Class<?> testClass =
        test.getTestMethod()
            .<Class<?>>map(Method::getDeclaringClass)
            .orElseGet(test::getRequiredTestClass);

    List<StackTraceElement> frames = new ArrayList<>();
    for (Matcher frame = FRAME.matcher(place); frame.find(); ) {
      String file = frame.group(3);
      String type = frame.group(1) != null ? frame.group(1) : classIn(file, testClass);
      frames.add(
          new StackTraceElement(type, frame.group(2), file, Integer.parseInt(frame.group(4))));
    }

    if (frames.isEmpty()) {
      String method = test.getTestMethod().map(Method::getName).orElse("<init>");
      frames.add(new StackTraceElement(testClass.getName(), method, null, -1));
    }
    return frames;
  }

  /** A place names only the file of the caller. That is the test's, or else a framework called. */
  private static String classIn(String file, Class<?> testClass) {
    String name = file.replaceFirst("\\.\\w+$", "");
    return testClass.getNestHost().getSimpleName().equals(name) ? testClass.getName() : name;
  }
}
