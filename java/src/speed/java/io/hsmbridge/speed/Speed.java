package io.hsmbridge.speed;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Measures one JCE provider: {@code hsmbridge}, {@code jdk}, or {@code softhsm2} with SunPKCS11's
 * configuration file. Each input line is a batch: operation, size, threads, milliseconds. The
 * response is the count and the nanoseconds, or an exclamation mark and an error.
 */
public final class Speed {

  /**
   * Long-lived threads, as in a server, so that a provider sets up its per-thread state only once.
   */
  private static final ExecutorService POOL =
      new ThreadPoolExecutor(
          0, Integer.MAX_VALUE, Long.MAX_VALUE, TimeUnit.NANOSECONDS, new SynchronousQueue<>());

  private Speed() {}

  /** Runs batches until standard input ends. */
  public static void main(String[] args) throws Exception {
    Contender contender = Contender.create(args[0], args.length > 1 ? args[1] : null);
    runBatches((name, size) -> JcaOperations.create(name, contender, size));
  }

  /** Answers each line of standard input, and then ends the JVM. */
  static void runBatches(Operation.Factory factory) throws IOException {
    BufferedReader batches =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = batches.readLine(); line != null; line = batches.readLine()) {
      System.out.println(runBatch(factory, line.split(" ")));
      System.out.flush();
    }
    System.exit(0);
  }

  private static String runBatch(Operation.Factory factory, String[] batch) {
    try {
      List<Operation> operations = new ArrayList<>();
      for (int i = 0; i < Integer.parseInt(batch[2]); i++) {
        operations.add(factory.create(batch[0], Integer.parseInt(batch[1])));
      }
      return run(operations, Long.parseLong(batch[3]));
    } catch (ExecutionException e) {
      return formatError(e.getCause());
    } catch (Exception | OutOfMemoryError e) {
      return formatError(e);
    }
  }

  /** Runs each operation in its own thread until the time is over, and returns the response. */
  private static String run(List<Operation> operations, long milliseconds) throws Exception {
    long start = System.nanoTime();
    long end = start + milliseconds * 1_000_000;
    List<Callable<Long>> tasks =
        operations.stream().<Callable<Long>>map(each -> () -> repeat(each, end)).toList();
    long done = 0;
    for (Future<Long> result : POOL.invokeAll(tasks)) {
      done += result.get();
    }
    return done + " " + (System.nanoTime() - start);
  }

  private static long repeat(Operation operation, long end) throws Exception {
    long done = 0;
    do {
      operation.run();
      done++;
    } while (System.nanoTime() - end < 0);
    return done;
  }

  private static String formatError(Throwable cause) {
    return ("! " + cause).replace('\n', ' ');
  }
}
