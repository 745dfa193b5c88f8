package io.hsmbridge.run;

import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Collectors;

/** Shows a failed test what the HSM saw: a library may have dropped our exception, or got null. */
public final class Clues {

  private static final int MAX_MESSAGE = 1000;

  /** Stands below a failure as a suppressed exception, without a class name or a stack trace. */
  private static final class Note extends Exception {
    private static final long serialVersionUID = 1L;

    Note(String text) {
      super(text, null, false, false);
    }

    @Override
    public String toString() {
      return "hsmbridge: " + getMessage();
    }
  }

  private Clues() {}

  /** Adds the clues of a test or a class to its failure, unless that has them or needs none. */
  public static void attach(String test, Throwable failure) {
    if (attachedTo(failure).isEmpty()) {
      of(test, failure).map(Note::new).ifPresent(failure::addSuppressed);
    }
  }

  /** Returns the clues that a failure has. Another class loader may have added them. */
  public static Optional<String> attachedTo(Throwable failure) {
    return Arrays.stream(failure.getSuppressed())
        .filter(each -> each.getClass().getName().equals(Note.class.getName()))
        .map(Throwable::getMessage)
        .findFirst();
  }

  /**
   * Returns the clues of a failure; none if the test's own code has passed, and a finding fails it.
   */
  public static Optional<String> of(String test, Throwable failure) {
    boolean isOnlyFinding =
        failure.getCause() == null && FailedTests.findingIn(failure).orElse(null) == failure;
    if (isOnlyFinding || !HsmCommand.isInUse() || HsmCommand.causeOfDeath().isPresent()) {
      return Optional.empty();
    }

    boolean isAssertion = failure instanceof AssertionError && failure.getCause() == null;
    try {
      return Optional.of(HsmCommand.cluesOf(test, messagesOf(failure), isAssertion))
          .filter(text -> !text.isEmpty());
    } catch (IOException e) {
      // The command is gone, and the test must keep its own failure.
      return Optional.empty();
    }
  }

  /** Returns those messages of a failure and its causes that name a class of the provider. */
  private static String messagesOf(Throwable failure) {
    return ShortCause.chainOf(failure).stream()
        .map(Throwable::getMessage)
        .filter(message -> message != null && message.contains("com.amazonaws.cloudhsm."))
        .map(message -> message.substring(0, Math.min(message.length(), MAX_MESSAGE)))
        .collect(Collectors.joining(" "))
        .replaceAll("[^!-~]", " "); // a request is one line
  }
}
