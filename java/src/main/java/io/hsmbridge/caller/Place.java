package io.hsmbridge.caller;

import java.lang.StackWalker.StackFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.KeyManager;

/**
 * Says in one line where a call has come from. The engine's table of libraries knows its words.
 *
 * <p>It begins with the nearest frame. If that is a library's, {@code via} names the method that
 * the team has called, and {@code called from} the team's own line. A last {@code from} is the
 * test, if it has called them from another file, or a static initializer.
 *
 * <p>A library's own thread has no line of the team. There, {@code via} names a second library that
 * has called the first, and {@code with a key from} the place where the team has got the key.
 */
final class Place {

  /** The methods in which a thread or a task begins; they say nothing about its work. */
  private static final Set<String> OF_THREADS = Set.of("run", "call");

  /** From the nearest frame to the team's outermost, or else to the framework that calls them. */
  private final List<StackFrame> calls;

  /** Whether {@link Team} knows a frame. If not, we take the outermost for the team's. */
  private final boolean hasTeam;

  Place(List<StackFrame> stack) {
    List<StackFrame> upToTeam = upToTeam(stack);
    hasTeam = !upToTeam.isEmpty();
    calls = hasTeam ? upToTeam : Frames.upToFramework(stack, Place::isNamed);
  }

  /** This passes the reflection and the proxies by which a library calls its own parts. */
  private static List<StackFrame> upToTeam(List<StackFrame> stack) {
    List<StackFrame> calls = new ArrayList<>();
    int end = 0;
    for (StackFrame frame : stack) {
      if (end > 0 ? Frames.isCallOfFramework(frame) : Runners.isOfRunner(frame)) {
        break;
      }
      if (isNamed(frame) && !Frames.isCallOfFramework(frame)) {
        calls.add(frame);
        end = Team.has(frame) ? calls.size() : end;
      }
    }
    return calls.subList(0, end);
  }

  /** To a team, the JDK's XML signatures and key managers are libraries like any other. */
  private static boolean isNamed(StackFrame frame) {
    Class<?> type = frame.getDeclaringClass();
    return Frames.isOfProgram(frame)
        || "java.xml.crypto".equals(type.getModule().getName())
        || !Frames.isOwn(frame) && KeyManager.class.isAssignableFrom(type);
  }

  /** Returns whether the stack is known to have no frame of the team. */
  boolean isAway(KeyOrigin origin) {
    if (hasTeam || !JdkTools.NAME.isEmpty()) {
      return false;
    }
    if (origin.place().isEmpty()) {
      return Team.isKnown();
    }
    return Team.isKnown()
        || calls.stream().noneMatch(frame -> Team.domainOf(frame).equals(origin.domain()));
  }

  boolean isInLibrary(KeyOrigin origin) {
    return !calls.isEmpty() && (isAway(origin) || ownIndex() > 0);
  }

  /** Returns the beginning of the package of the test or the main class; empty without one. */
  String domain() {
    return calls.isEmpty() ? "" : Team.domainOf(calls.get(calls.size() - 1));
  }

  /** Returns the line. In keytool and jarsigner, it is the tool's name; it may be empty. */
  String text(KeyOrigin origin) {
    if (!isAway(origin)) {
      return calls.isEmpty() ? JdkTools.NAME : upToOwnLine();
    }
    if (origin.place().isEmpty()) {
      return calls.isEmpty() ? "" : inLibraries() + ", in a library";
    }
    return (calls.isEmpty() ? "the JDK" : inLibraries()) + ", with a key from " + origin.place();
  }

  private int ownIndex() {
    String domain = domain();
    int own = 0;
    while (!Team.has(calls.get(own)) && !Team.domainOf(calls.get(own)).equals(domain)) {
      own++;
    }
    return own;
  }

  private String upToOwnLine() {
    int index = ownIndex();
    StackFrame own = calls.get(index);
    StackFrame last = calls.get(calls.size() - 1);

    String text = nearest();
    if (index > 0) {
      text += via(calls.get(index - 1)) + ", called" + from(own);
    }
    boolean isStartUp = last != own && last.getMethodName().equals("<clinit>");
    if (isStartUp || !Objects.equals(last.getFileName(), own.getFileName())) {
      text += from(last);
    }
    return text;
  }

  private String inLibraries() {
    String first = Team.domainOf(calls.get(0));
    return nearest()
        + calls.stream()
            .filter(frame -> !Team.domainOf(frame).equals(first))
            .findFirst()
            .filter(frame -> !OF_THREADS.contains(frame.getMethodName()))
            .map(this::via)
            .orElse("");
  }

  /** Returns that frame as a stack trace has it, without its module and class loader. */
  private String nearest() {
    String name = calls.get(0).toStackTraceElement().toString();
    return name.substring(name.lastIndexOf('/') + 1);
  }

  private String via(StackFrame frame) {
    return methodOf(frame).equals(methodOf(calls.get(0))) ? "" : " via " + methodOf(frame);
  }

  private static String methodOf(StackFrame frame) {
    return frame.getClassName() + "." + frame.getMethodName();
  }

  private static String from(StackFrame frame) {
    String line = frame.getFileName() + ":" + frame.getLineNumber();
    return " from " + frame.getMethodName() + "(" + line + ")";
  }
}
