package io.hsmbridge.caller;

import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Walks the stack of the current thread, and says whose a frame is. Walks are lazy. */
final class Frames {

  private static final StackWalker WALKER =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  private static final List<String> OWN = List.of("io.hsmbridge.", "com.amazonaws.cloudhsm.jce.");
  private static final List<String> JDK_MODULES = List.of("java.", "jdk.");

  /** These only pass on a call: of Python, of Groovy, or by reflection, which has no module. */
  private static final List<String> BRIDGES =
      List.of("org.jpype.", "org.codehaus.groovy.", "groovy.lang.", "jdk.internal.");

  private static final List<String> JCA =
      List.of("java.security.", "javax.crypto.", "sun.security.jca.");

  /** It is in a package of JCA, but calls JCA like any program, to deserialize a key. */
  static final String KEY_REP = "java.security.KeyRep";

  private Frames() {}

  /** Walks all frames, the nearest first. */
  static <T> T walk(Function<Stream<StackFrame>, T> search) {
    return WALKER.walk(search);
  }

  /** Walks from the frame that has called hsmbridge, so that our own calls change no count. */
  static <T> T walkFromCaller(Function<Stream<StackFrame>, T> search) {
    return walk(frames -> search.apply(frames.dropWhile(Frames::isOwn)));
  }

  /** Returns whether the frame that has called hsmbridge matches; false if Python has called. */
  static boolean isCaller(Predicate<StackFrame> wanted) {
    return walkFromCaller(frames -> frames.limit(1).anyMatch(wanted));
  }

  /** Returns whether any frame matches, at whatever depth. */
  static boolean contains(Predicate<StackFrame> wanted) {
    return walk(frames -> frames.anyMatch(wanted));
  }

  static boolean isOwn(StackFrame frame) {
    return isOwn(frame.getClassName());
  }

  static boolean isOwn(String className) {
    return startsWithAny(className, OWN);
  }

  static boolean isOwnOrBridge(StackFrame frame) {
    return isOwn(frame)
        || startsWithAny(frame.getClassName(), BRIDGES)
        || isCallSiteOfGroovy(frame);
  }

  /** Groovy 3 generates a class for a call, and names it after the class that is called. */
  private static boolean isCallSiteOfGroovy(StackFrame frame) {
    Class<?> parent = frame.getDeclaringClass().getSuperclass();
    return parent != null && parent.getName().startsWith("org.codehaus.groovy.runtime.callsite.");
  }

  /** Returns whether a frame is of the team or of its libraries. */
  static boolean isOfProgram(StackFrame frame) {
    return !isOfJdk(frame) && !isOwnOrBridge(frame);
  }

  /**
   * Frameworks call by reflection, Spring also through proxies, and JUnit's dynamic tests directly.
   */
  static boolean isCallOfFramework(StackFrame frame) {
    return frame.getDeclaringClass() == Method.class
        || frame.getDeclaringClass() == Constructor.class
        || frame.getClassName().contains("$$SpringCGLIB$$")
        || frame.getClassName().startsWith("org.junit.jupiter.engine.");
  }

  /** Returns the wanted frames, from the nearest one up to the framework that calls it. */
  static List<StackFrame> upToFramework(List<StackFrame> stack, Predicate<StackFrame> wanted) {
    return stack.stream()
        .dropWhile(wanted.negate())
        .takeWhile(frame -> !isCallOfFramework(frame))
        .filter(wanted)
        .toList();
  }

  static boolean isOfJdk(StackFrame frame) {
    String module = frame.getDeclaringClass().getModule().getName();
    return module != null && startsWithAny(module, JDK_MODULES);
  }

  /** Returns whether a frame may stand between a provider and the code that uses it. */
  static boolean isOfJca(StackFrame frame) {
    return startsWithAny(frame.getClassName(), JCA) && !frame.getClassName().equals(KEY_REP);
  }

  static boolean isOfTls(StackFrame frame) {
    return frame.getClassName().startsWith("sun.security.ssl.");
  }

  /** Returns whether a frame is JCA's loop that gives a key to one provider after the other. */
  static boolean isChoiceByKey(StackFrame frame) {
    return isOfJca(frame) && frame.getMethodName().equals("chooseProvider");
  }

  static boolean is(StackFrame frame, Class<?> type, String method) {
    return frame.getDeclaringClass() == type && frame.getMethodName().equals(method);
  }

  static boolean startsWithAny(String name, List<String> prefixes) {
    for (String prefix : prefixes) {
      if (name.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }
}
