import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** The counts and latencies of the operations that began in one part of the run. */
final class Chapter {

  private final AtomicLong actions = new AtomicLong();
  private final Map<String, Long> refused = new ConcurrentHashMap<>();

  /** Counts by nanoseconds, rounded up by at most an eighth. */
  private final Map<Long, Long> latencies = new ConcurrentHashMap<>();

  void done(long nanos) {
    actions.incrementAndGet();
    long step = Math.max(Long.highestOneBit(nanos) / 8, 1);
    latencies.merge((nanos / step + 1) * step, 1L, Long::sum);
  }

  long actions() {
    return actions.get();
  }

  void refused(String what) {
    refused.merge(what, 1L, Long::sum);
  }

  String asJson() {
    String format = "{\"actions\": %s, \"latencies\": %s, \"refused\": %s}";
    return format.formatted(actions, asJson(latencies), asJson(refused));
  }

  private static String asJson(Map<?, Long> counts) {
    return counts.entrySet().stream()
        .map(entry -> Load.quoted(entry.getKey().toString()) + ": " + entry.getValue())
        .collect(Collectors.joining(", ", "{", "}"));
  }
}
