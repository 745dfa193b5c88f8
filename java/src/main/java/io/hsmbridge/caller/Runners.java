package io.hsmbridge.caller;

import java.lang.StackWalker.StackFrame;
import java.lang.annotation.Annotation;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Recognizes the frames of test runners and tests. It compares names: the jar depends on none. */
public final class Runners {

  private static final List<String> PACKAGES =
      List.of(
          "org.junit.",
          "junit.framework.",
          "org.testng.",
          "org.spockframework.",
          "io.kotest.",
          "io.cucumber.");

  private Runners() {}

  /** Returns whether a test runner has called the code that is running. */
  public static boolean isCalling() {
    return Frames.contains(Runners::isOfRunner);
  }

  static boolean isOfRunner(StackFrame frame) {
    return Frames.startsWithAny(frame.getClassName(), PACKAGES);
  }

  /** Returns whether a frame's method is a test that runs once. */
  static boolean isSingleTest(StackFrame frame) {
    Class<?> type = frame.getDeclaringClass();
    try {
      boolean isTest = annotationsOf(frame).anyMatch(Runners::marksSingleTest);
      return isTest && !Arrays.toString(type.getAnnotations()).contains("Parameterized");
    } catch (LinkageError e) {
      return false; // one of its methods names a class that is missing
    }
  }

  private static Stream<Annotation> annotationsOf(StackFrame frame) {
    return Arrays.stream(frame.getDeclaringClass().getDeclaredMethods())
        .filter(method -> method.getName().equals(frame.getMethodName()))
        .flatMap(method -> Arrays.stream(method.getAnnotations()));
  }

  /** TestNG repeats a test that has a data provider or a count. */
  private static boolean marksSingleTest(Annotation annotation) {
    return annotation.annotationType().getSimpleName().equals("Test")
        && !annotation
            .toString()
            .matches("(?s).*(dataProvider=\"[^\"]|invocationCount=(?!1\\b)).*");
  }
}
