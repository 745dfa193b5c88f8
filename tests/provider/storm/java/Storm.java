import java.security.Security;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/** Many threads use every service of the provider at once, while keys come and go, and check each result. */
public final class Storm {

  private static final int MAX_PROBLEMS = 5;

  /** Failures with their stack traces, and services without an action. */
  public final Queue<String> problems = new ConcurrentLinkedQueue<>();
  public final AtomicLong actions = new AtomicLong();
  public final AtomicLong abandoned = new AtomicLong();

  private final Map<String, Task.Action> table = new TreeMap<>();
  private final long seed;
  private final byte[][] rsaKeys;

  /** The seed decides each thread's order of actions and its data. The keys are PKCS#8. */
  public Storm(long seed, byte[][] rsaKeys) {
    this.seed = seed;
    this.rsaKeys = rsaKeys;
    CipherActions.addTo(table);
    WrapActions.addTo(table);
    SignatureActions.addTo(table);
    MacActions.addTo(table);
    DerivationActions.addTo(table);
    KeyActions.addTo(table);
    Abandoned.addTo(table);
    Doomed.addTo(table);
    Security.getProvider(Jca.HSM).getServices().stream()
        .map(service -> service.getType() + "." + service.getAlgorithm())
        .filter(service -> !table.containsKey(service))
        .forEach(service -> problems.add("service without an action: " + service));
  }

  /** Runs every action once, in one thread. */
  public void runEachOnce() throws Exception {
    run(1, 0, table.size());
  }

  /** Runs actions in each thread, until the time is over and the thread has run the minimum number. */
  public void run(int threads, double seconds, int minActions) throws Exception {
    KeyStock stock = new KeyStock(seed, rsaKeys);
    Doomed doomed = new Doomed();
    actions.set(0);
    abandoned.set(0);

    long end = System.nanoTime() + (long) (seconds * 1e9);
    List<Worker> workers = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      Task task = new Task(stock, doomed, new Random(seed * 1_000_003 + i));
      workers.add(new Worker(problems, worker -> work(worker, task, end, minActions)));
    }

    for (Worker worker : workers) {
      if (!worker.await(System::gc)) {
        return;
      }
    }

    stock.destroy();
    doomed.destroyAll();
  }

  private void work(Worker worker, Task task, long end, int minActions) throws Exception {
    List<String> names = new ArrayList<>(table.keySet());
    for (int i = 0; (i < minActions || System.nanoTime() - end < 0) && problems.size() < MAX_PROBLEMS; i++) {
      if (i % names.size() == 0) {
        Collections.shuffle(names, task.random());
      }
      String name = names.get(i % names.size());
      worker.begin(name);
      table.get(name).run(task);
      actions.incrementAndGet();
      abandoned.addAndGet(name.startsWith("abandoned") ? 1 : 0);
    }
  }
}
