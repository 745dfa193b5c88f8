package io.hsmbridge.run;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One {@code hsmbridge temporary --aws}, whose observations count for the running test. */
public final class AwsProcess {

  private final CommandPipe pipe = new CommandPipe("--aws");
  private final String options;
  private final String failOn;

  /** Its key among the open ones. At the JVM's end, the findings go only to the report. */
  private final AutoCloseable ending = this::end;

  /**
   * Starts the process.
   *
   * @param options those of {@code hsmbridge temporary}
   * @throws IOException if it does not start, or for a wrong option
   */
  public AwsProcess(String... options) throws IOException {
    this.options = CommandPipe.quoteOptions(options);
    String passRequest = passRequest();
    try {
      failOn = pipe.send("reset " + this.options).get("fail_on");
      pipe.send(passRequest);
    } catch (IOException e) {
      pipe.end();
      throw e;
    }
    HsmCommand.ENDPOINTS.put(ending, this::send);
  }

  /** Has the strict mode of all open ones let pass what the running test accepts. */
  static void followTest() {
    for (var endpoint : HsmCommand.ENDPOINTS.values()) {
      try {
        endpoint.apply(passRequest());
      } catch (UncheckedIOException e) {
        // Its process has died. The next check says so, and an HSM must be able to close till then.
      }
    }
  }

  private static String passRequest() {
    return "pass " + String.join(" ", OpenHsms.accepted());
  }

  /** Adds what all open ones have observed to the next check. */
  static void collectObservations() {
    HsmCommand.ENDPOINTS
        .values()
        .forEach(endpoint -> HsmCommand.addObservations(endpoint.apply("uses")));
  }

  /**
   * Sends a request.
   *
   * @throws UncheckedIOException if it fails, as do all other methods
   */
  public Map<String, String> send(String request) {
    return pipe.send(request, UncheckedIOException::new);
  }

  /** Creates an active cluster. Its options override those of the process. */
  public Map<String, String> createCluster(String... overrides) {
    String more = Stream.of(overrides).map(Channel::quote).collect(Collectors.joining(" "));
    return send("cluster " + options + " " + more);
  }

  /** Deletes all resources. */
  public void reset() {
    HsmCommand.addObservations(send("reset " + options));
  }

  /**
   * Ends the process. Closing twice does nothing.
   *
   * @param test the name for findings that have no place
   * @return the findings that no check has judged, unless the running test has a check to come
   */
  public Optional<Failure> close(String test) {
    try {
      boolean wasOpen = end();
      boolean isJudgedLater =
          OpenHsms.current().isPresent() || LoginMode.ofJvm() == LoginMode.PROGRAM;
      if (!wasOpen || isJudgedLater || !HsmCommand.hasAnswered()) {
        return Optional.empty();
      }
      return HsmCommand.checkEndpoints(test, failOn);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns whether it was open. */
  private boolean end() throws IOException {
    if (HsmCommand.ENDPOINTS.remove(ending) == null) {
      return false;
    }

    try {
      HsmCommand.addObservations(pipe.send("uses"));
    } finally {
      pipe.end();
    }
    return true;
  }
}
