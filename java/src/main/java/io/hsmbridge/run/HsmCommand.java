package io.hsmbridge.run;

import io.hsmbridge.context.JvmWide;
import io.hsmbridge.text.SystemText;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * The one {@code hsmbridge temporary} of this JVM. It has all local HSMs, and the report of the
 * run, which is printed when the JVM ends. If its process dies, later HSMs get another one.
 */
public final class HsmCommand {

  /**
   * The open endpoints of AWS, which add to the report when they are closed. The function sends a
   * request to the endpoint's own process.
   */
  static final Map<AutoCloseable, Function<String, Map<String, String>>> ENDPOINTS =
      JvmWide.value("endpoints", ConcurrentHashMap::new);

  /** Run when the JVM ends, to wait for other shutdown hooks that still use an HSM. */
  public static final Set<Runnable> BEFORE_REPORT =
      JvmWide.value("before report", ConcurrentHashMap::newKeySet);

  /** The key in the answer to an HSM's creation that has the number of its process. */
  private static final String PROCESS = "process";

  /** One for each process; all but the last have died. */
  private static final List<CommandPipe> OWN_PIPES =
      new CopyOnWriteArrayList<>(List.of(new CommandPipe()));

  private static final BiFunction<Integer, String, String> OWN_EXCHANGE = HsmCommand::exchange;
  private static final IntSupplier OWN_LIVING = HsmCommand::livingProcess;
  private static final Supplier<Optional<String>> OWN_DEATH = () -> lastPipe().causeOfDeath();

  private static final BiFunction<Integer, String, String> EXCHANGE =
      JvmWide.field(HsmCommand.class, "OWN_EXCHANGE");
  private static final IntSupplier LIVING = JvmWide.field(HsmCommand.class, "OWN_LIVING");
  private static final Supplier<Optional<String>> DEATH =
      JvmWide.field(HsmCommand.class, "OWN_DEATH");
  private static final AtomicBoolean HAS_ANSWERED =
      JvmWide.value("has answered", AtomicBoolean::new);

  static {
    if (EXCHANGE == OWN_EXCHANGE) {
      Runtime.getRuntime().addShutdownHook(new Thread(HsmCommand::printReport, "hsmbridge report"));
    }
  }

  private HsmCommand() {}

  private static CommandPipe lastPipe() {
    return OWN_PIPES.get(OWN_PIPES.size() - 1);
  }

  private static synchronized int livingProcess() {
    if (lastPipe().causeOfDeath().isPresent()) {
      OWN_PIPES.add(new CommandPipe());
    }
    return OWN_PIPES.size() - 1;
  }

  private static String exchange(int process, String request) {
    try {
      return OWN_PIPES.get(process).exchange(request);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends a request as {@link Channel#send} does; the first one starts the process. */
  private static Map<String, String> send(int process, String request) throws IOException {
    try {
      String answer = EXCHANGE.apply(process, request);
      HAS_ANSWERED.set(true);
      return Channel.valuesOf(answer);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /**
   * Asks {@code hsmbridge temporary} to read {@code hsmbridge.properties}. The report does not
   * count that as a use of an HSM.
   */
  static Map<String, String> readProperties(Path file) throws IOException {
    try {
      String request = "properties " + Channel.quote(file.toString());
      return Channel.valuesOf(EXCHANGE.apply(LIVING.getAsInt(), request));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /**
   * Creates an HSM with options of {@code hsmbridge temporary}, and returns the answer that
   * describes it.
   */
  static Map<String, String> create(List<String> options) throws IOException {
    int process = LIVING.getAsInt();
    Map<String, String> answer =
        new HashMap<>(send(process, CommandPipe.quoteOptions(options.toArray(String[]::new))));
    answer.put(PROCESS, String.valueOf(process));
    return answer;
  }

  /** The way to one process. */
  private record ToProcess(int process) implements Channel {
    @Override
    public Map<String, String> send(String request) throws IOException {
      return HsmCommand.send(process, request);
    }
  }

  /** Returns the channel of an HSM's process. Those of one process are equal. */
  static Channel channelOf(Map<String, String> answer) {
    return new ToProcess(Integer.parseInt(answer.get(PROCESS)));
  }

  /** Returns what the HSMs saw that may explain a test's failure; empty if there is nothing. */
  static String cluesOf(String test, String failure, boolean isAssertion) throws IOException {
    String verb = isAssertion ? "clues-of-assertion" : "clues";
    String request = verb + " ''" + Channel.quote(test) + " ''" + Channel.quote(failure);
    return send(LIVING.getAsInt(), request).get("text");
  }

  /** Returns why the latest process has died, if it has. */
  static Optional<String> causeOfDeath() {
    return DEATH.get();
  }

  /**
   * Adds the observations in an answer of an endpoint to the next check, and to the report.
   *
   * @throws UncheckedIOException if {@code hsmbridge temporary} does not answer
   */
  static void addObservations(Map<String, String> answer) {
    try {
      if (answer.containsKey("uses")) {
        send(LIVING.getAsInt(), "used " + answer.get("uses"));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Judges the observations of endpoints that no check has. */
  static Optional<Failure> checkEndpoints(String test, String failOn) throws IOException {
    String request = "check %s ''%s".formatted(failOn, Channel.quote(test));
    return Failure.in(send(LIVING.getAsInt(), request));
  }

  /** Returns whether an endpoint's observations or an HSM have reached the process. */
  static boolean hasAnswered() {
    return HAS_ANSWERED.get();
  }

  /** Returns whether a test has used an HSM or an endpoint so far. */
  static boolean isInUse() {
    return hasAnswered() || !ENDPOINTS.isEmpty();
  }

  private static void printReport() {
    // Surefire and Gradle have closed their System.err by now, and Surefire's own channel is the
    // standard output.
    PrintStream terminal =
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, SystemText.errorEncoding());
    try {
      if (isInUse()) {
        BEFORE_REPORT.forEach(Runnable::run);
      }
      for (AutoCloseable endpoint : ENDPOINTS.keySet()) {
        endpoint.close();
      }
      for (CommandPipe pipe : OWN_PIPES) {
        terminal.print(reportOf(pipe));
      }
    } catch (Exception e) {
      terminal.println("hsmbridge has no report of this run: " + e.getMessage());
    }
  }

  private static String reportOf(CommandPipe pipe) throws IOException {
    Optional<String> death = pipe.causeOfDeath();
    if (death.isPresent()) {
      return "hsmbridge has no complete report of this run: %s%n".formatted(death.get());
    }
    return pipe.hasStarted() ? pipe.send("report").get("text") : "";
  }
}
