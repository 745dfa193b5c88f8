package io.hsmbridge.connection;

import io.hsmbridge.context.RunningTests;
import java.lang.StackWalker.Option;
import java.lang.StackWalker.StackFrame;
import java.lang.annotation.Annotation;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The place from which the program has called the provider, and the calls that led there. */
final class CallSite {

  private static final StackWalker WALKER =
      StackWalker.getInstance(Set.of(Option.RETAIN_CLASS_REFERENCE, Option.SHOW_REFLECT_FRAMES));

  private static final List<String> JDK_MODULES = List.of("java.", "jdk.");

  /** The JDK's classes for reflection belong to no module. */
  private static final List<String> LIBRARIES =
      List.of("io.hsmbridge.", "com.amazonaws.cloudhsm.jce.", "org.jpype.", "jdk.internal.");

  private static final List<String> OWN_CALLERS =
      List.of("io.hsmbridge.fixture.", "io.hsmbridge.launcher.");

  private final List<StackFrame> frames;

  private CallSite(List<StackFrame> frames) {
    this.frames = frames;
  }

  /** Returns the call site of the current thread. */
  static CallSite current() {
    return new CallSite(WALKER.walk(Stream::toList));
  }

  /** Returns whether any caller in the current thread matches, at whatever depth. */
  static boolean isOnStack(Predicate<StackFrame> wanted) {
    return StackWalker.getInstance().walk(frames -> frames.anyMatch(wanted));
  }

  /** Returns whether the program has called the provider itself, and not through the JDK. */
  static boolean isCalledByProgram() {
    return WALKER.walk(
        all ->
            all.dropWhile(frame -> startsWithAny(frame.getClassName(), LIBRARIES))
                .limit(1)
                .anyMatch(CallSite::isOfProgram));
  }

  /** Returns the program's frames, from the nearest one up to the framework that calls it. */
  private List<StackFrame> programFrames() {
    return frames.stream()
        .dropWhile(frame -> !isOfProgram(frame))
        .takeWhile(frame -> !isCallOfFramework(frame))
        .filter(CallSite::isOfProgram)
        .toList();
  }

  /**
   * Frameworks call by reflection, Spring also through proxies, and JUnit's dynamic tests directly.
   */
  private static boolean isCallOfFramework(StackFrame frame) {
    return frame.getDeclaringClass() == Method.class
        || frame.getDeclaringClass() == Constructor.class
        || frame.getClassName().contains("$$SpringCGLIB$$")
        || frame.getClassName().startsWith("org.junit.jupiter.engine.");
  }

  private static Stream<Annotation> annotationsOf(StackFrame frame) {
    return Arrays.stream(frame.getDeclaringClass().getDeclaredMethods())
        .filter(method -> method.getName().equals(frame.getMethodName()))
        .flatMap(method -> Arrays.stream(method.getAnnotations()));
  }

  /** Returns the program's nearest frame alone; empty if there is none. */
  String line() {
    return programFrames().stream().findFirst().map(Object::toString).orElse("");
  }

  /** Returns all of the program's frames, up to the framework that calls it. */
  String calls() {
    return programFrames().toString();
  }

  /** Returns the program's nearest frame, and the test that called it from another file. */
  String place() {
    List<StackFrame> program = programFrames();
    if (program.isEmpty()) {
      return "";
    }

    StackFrame nearest = program.get(0);
    StackFrame last = program.get(program.size() - 1);
    String place = nearest.toStackTraceElement().toString();
    place = place.substring(place.lastIndexOf('/') + 1);
    if (Objects.equals(last.getFileName(), nearest.getFileName())) {
      return place;
    }
    return place
        + " from "
        + last.getMethodName()
        + "("
        + last.getFileName()
        + ":"
        + last.getLineNumber()
        + ")";
  }

  /**
   * Returns a positive number that is equal for equal calls of the program. Returns 0 where a test
   * runner may repeat these calls for each test, as in a set-up method or a parameterized test:
   * such a repetition is not the program's. If a fixture knows where tests end, the engine counts
   * anew for each test, and all calls count.
   */
  long path() {
    long hash = 0;
    boolean isUnderRunner = false;
    boolean isInSingleTest = false;
    StackFrame called = null;

    for (StackFrame frame : frames) {
      if (RunningTests.isRunner(frame.getClassName())) {
        isUnderRunner = true;
        isInSingleTest = isInSingleTest || called != null && isSingleTest(called);
        called = null;
      } else if (isOfProgram(frame)) {
        hash = hash * 1_000_003 + frame.getClassName().hashCode();
        hash = hash * 1_000_003 + frame.getMethodName().hashCode();
        hash = hash * 1_000_003 + frame.getByteCodeIndex();
        called = frame;
      }
    }

    boolean mayBeOfOtherTests = isUnderRunner && !isInSingleTest && !RunningTests.areChecked();
    return mayBeOfOtherTests ? 0 : hash >>> 1 | 1;
  }

  /** Returns whether hsmbridge's fixtures or its launcher have called the provider. */
  boolean isOwnCall() {
    return frames.stream()
        .takeWhile(frame -> !isOfProgram(frame))
        .anyMatch(frame -> startsWithAny(frame.getClassName(), OWN_CALLERS));
  }

  /**
   * Returns whether the calls come from a program in Java, and not from a test runner or from
   * Python.
   */
  boolean isOutsideTests() {
    return frames.stream().anyMatch(CallSite::isOfProgram)
        && frames.stream().noneMatch(frame -> RunningTests.isRunner(frame.getClassName()));
  }

  /**
   * Returns whether a method is a test that runs once. Only names are compared: the jar depends on
   * no runner.
   */
  private static boolean isSingleTest(StackFrame frame) {
    Class<?> type = frame.getDeclaringClass();
    try {
      boolean isTest = annotationsOf(frame).anyMatch(CallSite::marksSingleTest);
      return isTest && !Arrays.toString(type.getAnnotations()).contains("Parameterized");
    } catch (LinkageError e) {
      return false; // one of its methods names a class that is missing
    }
  }

  /** TestNG repeats a test that has a data provider or a count. */
  private static boolean marksSingleTest(Annotation annotation) {
    return annotation.annotationType().getSimpleName().equals("Test")
        && !annotation
            .toString()
            .matches("(?s).*(dataProvider=\"[^\"]|invocationCount=(?!1\\b)).*");
  }

  private static boolean isOfProgram(StackFrame frame) {
    String module = frame.getDeclaringClass().getModule().getName();
    boolean isOfJdk = module != null && startsWithAny(module, JDK_MODULES);
    return !isOfJdk && !startsWithAny(frame.getClassName(), LIBRARIES);
  }

  private static boolean startsWithAny(String name, List<String> prefixes) {
    for (String prefix : prefixes) {
      if (name.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }
}
