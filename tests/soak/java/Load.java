import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.charset.StandardCharsets;
import java.security.Provider;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Mixed load on the daemon from a plain JVM. Arguments: threads, seed. It prints the token keys that it tries to
 * create, has created and destroys, and the heap in use. On standard input, a number waits for that many operations, an
 * empty line begins a chapter, and the end stops the load and prints a report.
 */
public final class Load {

  private static final long STUCK_NANOS = 60_000_000_000L;
  private static final int MAX_PROBLEMS = 20;

  /** Begins the labels of the keys, so that several loads can share a home. */
  static final String NAME = System.getenv().getOrDefault("LOAD_NAME", "t");

  static final long PAUSE_NANOS = 1_000_000 * Long.parseLong(System.getenv().getOrDefault("LOAD_PAUSE_MS", "0"));

  private final Queue<String> problems = new ConcurrentLinkedQueue<>();
  private final List<Chapter> chapters = new ArrayList<>();
  volatile Chapter chapter = new Chapter();
  private volatile boolean stopped;

  /** Held for reading during an operation. */
  final ReadWriteLock resting = new ReentrantReadWriteLock();

  private Load() {}

  /** Runs until standard input ends. */
  public static void main(String[] args) throws Exception {
    Provider provider = new CloudHsmProvider();
    Security.addProvider(provider);
    long seed = Long.parseLong(args[1]);
    new Load().run(new Stock(provider, new Random(seed)), Integer.parseInt(args[0]), seed);
    System.exit(0);
  }

  private void run(Stock stock, int count, long seed) throws Exception {
    List<Worker> workers = new ArrayList<>();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      workers.add(new Worker(stock, this, i, seed));
      threads.add(new Thread(workers.get(i), "load-" + i));
      threads.get(i).setDaemon(true);
    }

    chapters.add(chapter);
    threads.forEach(Thread::start);
    System.out.println("ready");
    Thread observer = new Thread(() -> observe(workers, threads), "observer");
    observer.setDaemon(true);
    observer.start();

    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      if (line.isEmpty()) {
        Chapter next = new Chapter();
        chapters.add(next);
        chapter = next;
        await(() -> workers.stream().allMatch(worker -> worker.last == next));
      } else {
        long end = chapter.actions() + Long.parseLong(line);
        await(() -> chapter.actions() >= end);
        resting.writeLock().lock();
        System.out.println("heap-at-rest " + heapInUse());
        resting.writeLock().unlock();
      }
      System.out.println("done");
    }

    stopped = true;
    for (Thread thread : threads) {
      thread.join(STUCK_NANOS / 1_000_000);
      if (thread.isAlive()) {
        reportStuck(thread);
      }
    }
    System.out.println("report " + report());
  }

  private void await(BooleanSupplier condition) throws InterruptedException {
    long end = System.nanoTime() + STUCK_NANOS;
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        problem("the load", new IllegalStateException("it does not go on"));
        return;
      }
      Thread.sleep(1);
    }
  }

  private static long heapInUse() {
    System.gc();
    // As it was right after the collection: what threads have reserved since would count as used.
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .mapToLong(pool -> pool.getCollectionUsage().getUsed())
        .sum();
  }

  private void observe(List<Worker> workers, List<Thread> threads) {
    while (!stopped) {
      System.out.println("heap " + heapInUse());
      for (int i = 0; i < workers.size(); i++) {
        long since = workers.get(i).since;
        if (since != 0 && System.nanoTime() - since > STUCK_NANOS) {
          reportStuck(threads.get(i));
        }
      }
      LockSupport.parkNanos(1_000_000_000);
    }
  }

  private void reportStuck(Thread thread) {
    Exception where = new IllegalStateException("stuck");
    where.setStackTrace(thread.getStackTrace());
    problem(thread.getName(), where);
  }

  boolean isStopped() {
    return stopped || problems.size() >= MAX_PROBLEMS;
  }

  void problem(String where, Throwable e) {
    StringWriter trace = new StringWriter();
    e.printStackTrace(new PrintWriter(trace));
    problems.add(where + ": " + trace);
  }

  private String report() {
    String texts = problems.stream().map(Load::quoted).collect(Collectors.joining(", "));
    String all = chapters.stream().map(Chapter::asJson).collect(Collectors.joining(", "));
    return "{\"problems\": [" + texts + "], \"chapters\": [" + all + "]}";
  }

  static String quoted(String text) {
    return "\"" + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n").replace("\t", " ") + "\"";
  }
}
