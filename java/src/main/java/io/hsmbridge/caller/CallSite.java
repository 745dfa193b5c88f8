package io.hsmbridge.caller;

import java.lang.StackWalker.Option;
import java.lang.StackWalker.StackFrame;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The place from which the program has called the provider, and the calls that led there. */
public final class CallSite {

  private static final StackWalker WALKER =
      StackWalker.getInstance(Set.of(Option.RETAIN_CLASS_REFERENCE, Option.SHOW_REFLECT_FRAMES));

  /** Shows the frame of a method reference, which the team may have given to a library. */
  private static final StackWalker WITH_HIDDEN =
      StackWalker.getInstance(Set.of(Option.RETAIN_CLASS_REFERENCE, Option.SHOW_HIDDEN_FRAMES));

  private final List<StackFrame> frames;

  /** Null until it is needed. */
  private CallChain chain;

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
        all -> all.dropWhile(Frames::isOwnOrBridge).limit(1).anyMatch(Frames::isOfProgram));
  }

  /** Returns the program's frames, from the nearest one up to the framework that calls it. */
  private List<StackFrame> programFrames() {
    return Frames.upToFramework(frames, Frames::isOfProgram);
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

  /** Returns the {@link Place} of the call, with the key that this thread has last worked with. */
  public Place place() {
    return chain().place(KeyOrigin.ofThread());
  }

  /** Returns the place without a key, so that it is the same for all calls from there. */
  public Place placeWithoutKey() {
    return chain().place(KeyOrigin.UNKNOWN);
  }

  /** Returns whether a library is calling, and not the team's own code. */
  public static boolean isCalledByLibrary() {
    return new CallChain(WITH_HIDDEN.walk(Stream::toList)).isInLibrary(KeyOrigin.ofThread());
  }

  CallChain chain() {
    if (chain == null) {
      chain = new CallChain(frames);
    }
    return chain;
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
      } else if (Frames.isOfProgram(frame)) {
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
    return frames.stream().anyMatch(Frames::isOfProgram)
        && frames.stream().noneMatch(Runners::isOfRunner);
  }
}
