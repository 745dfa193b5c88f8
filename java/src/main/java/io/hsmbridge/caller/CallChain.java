package io.hsmbridge.caller;

import java.lang.StackWalker.StackFrame;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.KeyManager;

/**
 * The frames of a call that are the team's or its libraries', from which its {@link Place} comes.
 */
final class CallChain {

  /** The methods in which a thread or a task begins; they say nothing about its work. */
  private static final Set<String> OF_THREADS = Set.of("run", "call");

  /** From the nearest frame to the team's outermost, or else to the framework that calls them. */
  private final List<StackFrame> calls;

  /** Whether {@link Team} knows a frame. If not, we take the outermost for the team's. */
  private final boolean hasTeam;

  /** Whether Python has called JCA itself. Its thread's last key then tells nothing. */
  private final boolean isByHost;

  CallChain(List<StackFrame> stack) {
    isByHost =
        stack.stream().allMatch(frame -> Frames.isOwnOrBridge(frame) || Frames.isOfJca(frame));
    List<StackFrame> upToTeam = upToTeam(stack);
    hasTeam = !upToTeam.isEmpty();
    calls = hasTeam ? upToTeam : Frames.upToFramework(stack, CallChain::isNamed);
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
    if (hasTeam || isByHost || !JdkTools.NAME.isEmpty()) {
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

  /** Returns the place. In keytool and jarsigner, it has only the tool's name; it may be empty. */
  Place place(KeyOrigin origin) {
    Map<String, Object> fields = new HashMap<>();
    if (isAway(origin)) {
      addLibraries(fields);
      if (!origin.place().isEmpty()) {
        fields.put("key_origin", origin.place().fields());
      }
    } else if (calls.isEmpty()) {
      return JdkTools.PLACE;
    } else {
      addUpToOwnLine(fields);
    }
    return new Place(fields);
  }

  private int ownIndex() {
    String domain = domain();
    int own = 0;
    while (!Team.has(calls.get(own)) && !Team.domainOf(calls.get(own)).equals(domain)) {
      own++;
    }
    return own;
  }

  private void addUpToOwnLine(Map<String, Object> fields) {
    int index = ownIndex();
    StackFrame own = calls.get(index);
    StackFrame last = calls.get(calls.size() - 1);

    fields.put("own", lineOf(own));
    if (index > 0) {
      fields.put("library", lineOf(calls.get(0)));
      addEntry(fields, calls.get(index - 1));
    }
    boolean isStartUp = last != own && last.getMethodName().equals("<clinit>");
    if (isStartUp || !Objects.equals(last.getFileName(), own.getFileName())) {
      fields.put("outer", lineOf(last));
    }
  }

  /** On a library's own thread, the entry is a second library that has called the first. */
  private void addLibraries(Map<String, Object> fields) {
    if (calls.isEmpty()) {
      return;
    }

    String first = Team.domainOf(calls.get(0));
    fields.put("library", lineOf(calls.get(0)));
    calls.stream()
        .filter(frame -> !Team.domainOf(frame).equals(first))
        .findFirst()
        .filter(frame -> !OF_THREADS.contains(frame.getMethodName()))
        .ifPresent(frame -> addEntry(fields, frame));
  }

  private void addEntry(Map<String, Object> fields, StackFrame frame) {
    if (!methodOf(frame).equals(methodOf(calls.get(0)))) {
      fields.put("entry", methodOf(frame));
    }
  }

  private static List<Object> methodOf(StackFrame frame) {
    return List.of(frame.getClassName(), frame.getMethodName(), "", 0);
  }

  private static List<Object> lineOf(StackFrame frame) {
    String file = Objects.requireNonNullElse(frame.getFileName(), "");
    int line = Math.max(0, frame.getLineNumber());
    return List.of(frame.getClassName(), frame.getMethodName(), file, line);
  }
}
