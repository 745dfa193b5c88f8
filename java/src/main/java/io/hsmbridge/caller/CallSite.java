package io.hsmbridge.caller;

import java.lang.StackWalker.Option;
import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.net.URL;
import java.security.CodeSource;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** The place from which the program has called the provider, and the calls that led there. */
public final class CallSite {

  private static final StackWalker WALKER =
      StackWalker.getInstance(Set.of(Option.RETAIN_CLASS_REFERENCE, Option.SHOW_REFLECT_FRAMES));

  /** The JDK's classes for reflection belong to no module. */
  private static final List<String> BRIDGES = List.of("org.jpype.", "jdk.internal.");

  private final List<StackFrame> frames;

  private CallSite(List<StackFrame> frames) {
    this.frames = frames;
  }

  /** Returns the call site of the current thread. */
  public static CallSite current() {
    return new CallSite(WALKER.walk(Stream::toList));
  }

  /** Returns whether the program has called the provider itself, and not through the JDK. */
  public static boolean isCalledByProgram() {
    return WALKER.walk(
        all -> all.dropWhile(CallSite::isOwnOrBridge).limit(1).anyMatch(CallSite::isOfProgram));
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

  /** Returns the name of the program's nearest class; empty if there is none. */
  public String className() {
    return programFrames().stream().findFirst().map(StackFrame::getClassName).orElse("");
  }

  /** Returns the program's nearest frame alone; empty if there is none. */
  public String line() {
    return programFrames().stream().findFirst().map(Object::toString).orElse("");
  }

  /** Returns all of the program's frames, up to the framework that calls it. */
  public String calls() {
    return programFrames().toString();
  }

  /**
   * Returns the program's nearest frame, the team's own if that is a library's, and the test that
   * called them from another file. In keytool and jarsigner, it is the tool's name.
   */
  public String place() {
    List<StackFrame> program = programFrames();
    if (program.isEmpty()) {
      return JdkTools.NAME;
    }

    StackFrame nearest = program.get(0);
    StackFrame last = program.get(program.size() - 1);
    StackFrame own =
        program.stream().filter(frame -> isOfTeam(frame, last)).findFirst().orElse(last);
    boolean hasTest = !Objects.equals(last.getFileName(), own.getFileName());

    String place = nearest.toStackTraceElement().toString();
    place = place.substring(place.lastIndexOf('/') + 1);
    if (own == nearest) {
      return hasTest ? place + from(last) : place;
    }
    // Without the test's method: the engine keeps only the beginning of a long place.
    return place + from(own) + (hasTest ? ", " + lineOf(last) : "");
  }

  private static String from(StackFrame frame) {
    return " from " + frame.getMethodName() + "(" + lineOf(frame) + ")";
  }

  private static String lineOf(StackFrame frame) {
    return frame.getFileName() + ":" + frame.getLineNumber();
  }

  /**
   * A build has the team's classes in folders. In a jar, they are those with the same domain as the
   * test or the main class.
   */
  private static boolean isOfTeam(StackFrame frame, StackFrame last) {
    return domainOf(frame).equals(domainOf(last)) || isInFolder(frame.getDeclaringClass());
  }

  /** Returns the beginning of a frame's package, such as {@code com.example}. */
  private static String domainOf(StackFrame frame) {
    String name = frame.getDeclaringClass().getPackageName();
    int end = name.indexOf('.', name.indexOf('.') + 1);
    return end < 0 ? name : name.substring(0, end);
  }

  private static boolean isInFolder(Class<?> type) {
    CodeSource source = type.getProtectionDomain().getCodeSource();
    URL location = source == null ? null : source.getLocation();
    return location != null
        && location.getProtocol().equals("file")
        && location.getPath().endsWith("/");
  }

  /**
   * Returns a positive number that is equal for equal calls of the program. Returns 0 where a test
   * runner may repeat these calls for each test, as in a set-up method or a parameterized test:
   * such a repetition is not the program's.
   *
   * @param countsEachTest whether the engine counts anew for each test; then all calls count
   */
  public long path(boolean countsEachTest) {
    long hash = 0;
    boolean isUnderRunner = false;
    boolean isInSingleTest = false;
    StackFrame called = null;

    for (StackFrame frame : frames) {
      if (Runners.isOfRunner(frame)) {
        isUnderRunner = true;
        isInSingleTest = isInSingleTest || called != null && Runners.isSingleTest(called);
        called = null;
      } else if (isOfProgram(frame)) {
        hash = hash * 1_000_003 + frame.getClassName().hashCode();
        hash = hash * 1_000_003 + frame.getMethodName().hashCode();
        hash = hash * 1_000_003 + frame.getByteCodeIndex();
        called = frame;
      }
    }

    boolean mayBeOfOtherTests = isUnderRunner && !isInSingleTest && !countsEachTest;
    return mayBeOfOtherTests ? 0 : hash >>> 1 | 1;
  }

  /**
   * Returns whether the calls come from a program in Java, and not from a test runner or from
   * Python.
   */
  public boolean isOutsideTests() {
    return frames.stream().anyMatch(CallSite::isOfProgram)
        && frames.stream().noneMatch(Runners::isOfRunner);
  }

  private static boolean isOfProgram(StackFrame frame) {
    return !Frames.isOfJdk(frame) && !isOwnOrBridge(frame);
  }

  private static boolean isOwnOrBridge(StackFrame frame) {
    return Frames.isOwn(frame) || Frames.startsWithAny(frame.getClassName(), BRIDGES);
  }
}
