import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Collection;

/** A thread of the fuzzer or the storm, which is reported if one of its steps hangs. */
final class Worker extends Thread {

  interface Job {
    void run(Worker worker) throws Exception;
  }

  private static final long HANGING_NANOS = 180_000_000_000L;

  private final Job job;
  private final Collection<String> problems;
  private volatile String step = "preparation";
  private volatile long since = System.nanoTime();

  Worker(Collection<String> problems, Job job) {
    this.job = job;
    this.problems = problems;
    setDaemon(true);
    start();
  }

  @Override
  public void run() {
    try {
      job.run(this);
    } catch (Exception | Error e) {
      problems.add(step + " in " + getName() + ": " + trace(e));
    }
  }

  void begin(String nextStep) {
    step = nextStep;
    since = System.nanoTime();
  }

  /** Waits for the thread's end, and runs a task now and then. If the thread hangs, reports it and returns false. */
  boolean await(Runnable meanwhile) throws InterruptedException {
    while (isAlive() && System.nanoTime() - since < HANGING_NANOS) {
      join(250);
      meanwhile.run();
    }
    if (isAlive()) {
      problems.add(step + " hangs\n" + Arrays.toString(ManagementFactory.getThreadMXBean().dumpAllThreads(true, true)));
    }
    return !isAlive();
  }

  static String trace(Throwable e) {
    StringWriter trace = new StringWriter();
    e.printStackTrace(new PrintWriter(trace));
    return trace.toString();
  }
}
