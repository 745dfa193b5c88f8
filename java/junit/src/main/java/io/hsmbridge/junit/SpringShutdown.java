package io.hsmbridge.junit;

import io.hsmbridge.run.HsmCommand;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.PriorityOrdered;

/**
 * Gives a context its HSM while Spring closes it, and makes the report wait for Spring's shutdown
 * hook. Hooks run in parallel, but only one HSM can be current, so the contexts take turns.
 */
final class SpringShutdown
    implements ApplicationListener<ContextClosedEvent>, PriorityOrdered, DisposableBean {

  /** Surefire kills a JVM that needs 30 seconds to end. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(20);

  /** A program can turn Spring's hook off, and then nobody closes its context. */
  private static final Duration MAX_IDLE = Duration.ofSeconds(2);

  private static final Duration POLL = Duration.ofMillis(10);

  private static final Set<SpringShutdown> OPEN = ConcurrentHashMap.newKeySet();
  private static final ReentrantLock TURN = new ReentrantLock();

  static {
    HsmCommand.BEFORE_REPORT.add(SpringShutdown::awaitAll);
  }

  private final ConfigurableApplicationContext context;
  private final Interlude interlude;
  private boolean hasTurn;

  private SpringShutdown(ConfigurableApplicationContext context, Interlude interlude) {
    this.context = context;
    this.interlude = interlude;
  }

  /** Watches a context that has no beans yet. Spring destroys the first bean last. */
  static void watch(ConfigurableApplicationContext context, Interlude interlude) {
    if (context.getBeanFactory() instanceof DefaultSingletonBeanRegistry beans) {
      SpringShutdown shutdown = new SpringShutdown(context, interlude);
      beans.registerDisposableBean(SpringShutdown.class.getName(), shutdown);
      context.addApplicationListener(shutdown);
      OPEN.add(shutdown);
    }
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void onApplicationEvent(ContextClosedEvent event) {
    if (event.getApplicationContext() != context) {
      return;
    }
    if (!hasTurn && isJvmEnding()) {
      TURN.lock();
      hasTurn = true;
    }
    interlude.begin();
  }

  @Override
  public void destroy() {
    try {
      interlude.end();
    } finally {
      OPEN.remove(this);
      if (hasTurn) {
        hasTurn = false;
        TURN.unlock();
      }
    }
  }

  /** The JDK tells this only by refusing to change its hooks. */
  private static boolean isJvmEnding() {
    try {
      Runtime.getRuntime().removeShutdownHook(new Thread());
      return false;
    } catch (IllegalStateException e) {
      return true;
    }
  }

  /** Only waits: a second call of {@code close} would interrupt the thread that is closing. */
  private static void awaitAll() {
    long start = System.nanoTime();
    long lastBusy = start;
    while (OPEN.stream().anyMatch(each -> each.context.isActive())) {
      long now = System.nanoTime();
      if (TURN.isLocked()) {
        lastBusy = now;
      }
      if (now - start > MAX_WAIT.toNanos() || now - lastBusy > MAX_IDLE.toNanos()) {
        return;
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }
}
