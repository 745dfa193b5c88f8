package io.hsmbridge.run;

import io.hsmbridge.context.RunningTests;
import io.hsmbridge.context.TestProperties;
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
   * @throws IllegalStateException if the command does not answer
   */
  public static Optional<Failure> check(
      String test, String failOn, CreatedHsm own, List<CreatedHsm> allowed) {
    String names =
        Stream.concat(Stream.of(own), allowed.stream())
            .map(CreatedHsm::name)
            .collect(Collectors.joining(" "));
    try {
      HsmCommand.ENDPOINTS.values().forEach(endpoint -> HsmCommand.addUses(endpoint.apply("uses")));
      String request = "check %s ''%s %s".formatted(failOn, Channel.quote(test), names);
      Optional<Failure> failure = Failure.in(HsmCommand.send(request));
      if (failure.isPresent()) {
        RunningTests.countFailedCheck();
      }
      return failure;
    } catch (IOException e) {
      throw new IllegalStateException(e.getMessage(), e);
    } finally {
      RunningTests.countCheck();
    }
  }

  /**
   * Judges a test as the {@link TestProperties} says, unless an annotation has it judged. It costs
   * nothing until a test has used an HSM.
   *
   * @throws IllegalStateException as {@link RunHsm#get} and {@link #check}
   */
  public static Optional<Failure> checkByFile(String test) {
    if (RunningTests.annotatedHome().isPresent() || !TestProperties.exists()) {
      return Optional.empty();
    }

    Optional<String> error = RunHsm.takeError();
    if (error.isPresent()) {
      return error.map(Failure::of);
    }
    if (!RunHsm.isWanted()) {
      return Optional.empty();
    }

    String failOn = TestProperties.find().orElseThrow().failOn();
    return check(test, failOn, RunHsm.get(), List.of());
  }
}
