package io.hsmbridge.run;

import io.hsmbridge.context.RunningTests;
import io.hsmbridge.run.Failure.Form;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Has a test judged by all that it has done: on its HSM, on other tests' HSMs, and with KMS. */
public final class RunChecks {

  private RunChecks() {}

  /**
   * Judges what programs have done since the last check.
   *
   * @param test the name for findings that have no place
   * @param failOn {@code may-fail}, {@code fails} or {@code never}
   * @param allowed the other HSMs on which the test may work
   * @throws IllegalStateException if {@code hsmbridge temporary} does not answer
   */
  public static Optional<Failure> check(
      String test, String failOn, LocalHsm own, List<LocalHsm> allowed) {
    Channel channel = own.control().channel();
    String names =
        Stream.concat(Stream.of(own), allowed.stream())
            .map(LocalHsm::control)
            .filter(hsm -> hsm.channel().equals(channel))
            .map(HsmControl::name)
            .collect(Collectors.joining(" "));
    try {
      AwsProcess.collectObservations();
      String request = "check %s ''%s %s".formatted(failOn, Channel.quote(test), names);
      return Failure.in(channel.send(request));
    } catch (IOException e) {
      throw new IllegalStateException(e.getMessage(), e);
    } finally {
      RunningTests.countCheck();
    }
  }

  /**
   * Judges a test as {@code hsmbridge.properties} says, unless an annotation has it judged. It
   * costs nothing until a test has used an HSM.
   *
   * @throws IllegalStateException as {@link OpenHsms#ofRun} and {@link #check}
   */
  public static Optional<Failure> checkByFile(LoginMode mode, String test) {
    if (mode == LoginMode.FIXTURE || OpenHsms.annotatedHome().isPresent()) {
      return Optional.empty();
    }

    Optional<String> error = OpenHsms.takeRunError();
    if (error.isPresent()) {
      return error.map(Failure::of);
    }
    if (!OpenHsms.isRunHsmWanted()) {
      return Optional.empty();
    }
    return check(test, mode.properties().failOn(), OpenHsms.ofRun(), List.of());
  }

  /** Judges a test that asks for it, and returns the error with the declarations that apply. */
  public static Optional<AssertionError> checkOnRequest(String test, LocalHsm hsm) {
    Optional<Failure> failure = check(test, hsm.failOn(), hsm, List.of());
    return failure.map(each -> errorFor(each, hsm)).or(FailedTests::errorOfRunning);
  }

  /** Returns the error for an HSM or an endpoint that a test has created with options. */
  public static AssertionError errorOfOptions(Failure failure) {
    return failure.asError(List.of(Form.OPTIONS), null);
  }

  private static AssertionError errorFor(Failure failure, LocalHsm hsm) {
    if (hsm.kind() == LocalHsm.Kind.TEMPORARY) {
      return errorOfOptions(failure);
    }

    // The caller may be a test of any framework, and hsmbridge.properties applies to all of them.
    Form form = hsm.mode() == LoginMode.PROGRAM ? Form.FILE : Form.ANNOTATIONS;
    return failure.asError(List.of(form), null);
  }
}
