package io.hsmbridge.socket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.MessageWriter;
import io.hsmbridge.engine.ReturnCodes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The pool of a session's links, over wires that answer only {@code hello}. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LinkPoolTest {

  /** A connection with a daemon that opens a session. */
  private static final class HelloWire implements Wire {

    volatile boolean quiet = true;
    volatile boolean closed;

    @Override
    public void write(ByteBuffer bytes, long deadline) {
      bytes.position(bytes.limit());
    }

    @Override
    public void read(ByteBuffer buffer, long deadline) {
      Map<String, Object> answer = Map.of("session", new byte[32]);
      buffer.put(new MessageWriter().frame(List.of(Engine.threadNumber(), 0, answer)));
    }

    @Override
    public boolean isQuiet() {
      return quiet;
    }

    @Override
    public void close() {
      closed = true;
    }
  }

  private final Map<Link, HelloWire> wires = new ConcurrentHashMap<>();

  /** What the daemon answers to the next connections, before it accepts them again. */
  private final Queue<HsmException> refusals = new ArrayDeque<>();

  private final LinkPool pool = new LinkPool(this::open, 2);

  private synchronized Link open(long deadline) throws IOException {
    if (!refusals.isEmpty()) {
      throw refusals.remove();
    }
    HelloWire wire = new HelloWire();
    Link link = new Link(wire);
    Session.open(timeout -> wire, link, new ClientOptions(true, null, Map.of()), deadline);
    wires.put(link, wire);
    return link;
  }

  private Link take() throws IOException {
    return pool.take(System.nanoTime() + TimeUnit.MINUTES.toNanos(1));
  }

  /** Returns the refusal for a thread that cannot wait. */
  private HsmException refusalAtOnce() {
    return assertThrows(HsmException.class, () -> pool.take(System.nanoTime()));
  }

  /** Runs work in a new thread, and returns when that thread waits for a link. */
  private static <T> Future<T> waiting(Callable<T> work) throws InterruptedException {
    FutureTask<T> task = new FutureTask<>(work);
    Thread thread = new Thread(task);
    thread.start();
    while (thread.isAlive() && thread.getState() != Thread.State.TIMED_WAITING) {
      Thread.sleep(1);
    }
    return task;
  }

  @Test
  void takeOpenUsesAnIdleLinkAndNeverOpensOne() throws IOException {
    long deadline = System.nanoTime() + TimeUnit.DAYS.toNanos(1);
    Link link = take();
    pool.release(link);
    assertEquals(link, pool.takeOpen(deadline));

    pool.release(link);
    wires.get(link).quiet = false;
    assertThrows(HsmException.class, () -> pool.takeOpen(deadline));
    assertEquals(Set.of(link), wires.keySet());
  }

  @Test
  void reusesTheLinkThatWasUsedLast() throws IOException {
    Link first = take();
    Link second = take();
    pool.release(first);
    pool.release(second);

    assertSame(second, take());
  }

  @Test
  void refusesIfNoLinkBecomesFreeInTime() throws IOException {
    take();
    take();

    HsmException refusal = refusalAtOnce();

    assertEquals(ReturnCodes.SESSION_COUNT, refusal.code());
    assertTrue(refusal.getMessage().contains("session pool: 2."), refusal.getMessage());
  }

  @Test
  void interruptedThreadGoesOnWaitingAndKeepsItsFlag() throws Exception {
    Link link = take();
    take();
    Future<Link> next =
        waiting(
            () -> {
              Thread.currentThread().interrupt();
              Link taken = take();
              assertTrue(Thread.interrupted());
              return taken;
            });

    pool.release(link);

    assertSame(link, next.get());
  }

  @Test
  void dropsIdleLinkThatTheDaemonHasClosed() throws IOException {
    Link link = take();
    pool.release(link);
    wires.get(link).quiet = false;

    assertNotSame(link, take());
    assertTrue(wires.get(link).closed);
  }

  @Test
  void dropsIdleLinkOfEndedSession() throws IOException {
    Link link = take();
    pool.release(link);
    link.session().end();

    assertNotSame(link, take());
  }

  @Test
  void brokenLinkKeepsTheSessionUntilAnotherHasJoined() throws IOException {
    Link broken = take();

    pool.replace(broken);
    assertFalse(wires.get(broken).closed);

    take();
    assertTrue(wires.get(broken).closed);
  }

  @Test
  void failureToConnectDoesNotUseUpThePool() {
    IOException failure = new IOException("Connection refused");
    LinkPool unreachable =
        new LinkPool(
            deadline -> {
              throw failure;
            },
            1);

    assertSame(failure, assertThrows(IOException.class, () -> unreachable.take(System.nanoTime())));
    assertSame(failure, assertThrows(IOException.class, () -> unreachable.take(System.nanoTime())));
  }

  @Test
  void fullDaemonRefusesTheFirstLink() {
    HsmException full = new HsmException(ReturnCodes.SESSION_COUNT, "Too many connections.");
    refusals.add(full);

    assertSame(full, refusalAtOnce());
  }

  @Test
  void fullDaemonIsAskedAgainIfThereAreOtherLinks() throws IOException {
    Link first = take();
    refusals.add(new HsmException(ReturnCodes.SESSION_COUNT, "Too many connections."));

    assertNotSame(first, take());
  }

  @Test
  void otherRefusalReachesTheCallerDespiteOtherLinks() throws IOException {
    take();
    HsmException ended = new HsmException(ReturnCodes.SESSION_HANDLE_INVALID, "No such session.");
    refusals.add(ended);

    assertSame(ended, refusalAtOnce());
  }

  @Test
  void closeIdleSparesLinksInUse() throws IOException {
    Link idle = take();
    Link busy = take();
    pool.release(idle);

    pool.closeIdle();

    assertTrue(wires.get(idle).closed);
    assertFalse(wires.get(busy).closed);
    assertNotSame(idle, take());
  }

  @Test
  void beginCloseKeepsIdleLinkForTheLastRequest() throws IOException {
    Link link = take();
    pool.release(link);

    assertSame(link, pool.beginClose());
    assertFalse(wires.get(link).closed);
    assertEquals(ReturnCodes.SESSION_CLOSED, refusalAtOnce().code());
  }

  @Test
  void beginCloseRefusesWaitingThread() throws Exception {
    take();
    take();
    Future<Link> next = waiting(this::take);

    assertNull(pool.beginClose());

    Throwable refusal = assertThrows(ExecutionException.class, next::get).getCause();
    assertEquals(ReturnCodes.SESSION_CLOSED, assertInstanceOf(HsmException.class, refusal).code());
  }

  @Test
  void closeClosesBusyAndBrokenLinks() throws IOException {
    Link busy = take();
    Link broken = take();
    pool.replace(broken);

    pool.close();

    assertTrue(wires.get(busy).closed);
    assertTrue(wires.get(broken).closed);
  }

  @Test
  void threadsNeverShareLinkOrOpenTooMany() throws Exception {
    Set<Link> inUse = ConcurrentHashMap.newKeySet();
    Callable<Void> worker =
        () -> {
          for (int round = 0; round < 200; round++) {
            Link link = take();
            assertTrue(inUse.add(link));
            Thread.yield();
            inUse.remove(link);
            pool.release(link);
          }
          return null;
        };

    ExecutorService threads = Executors.newFixedThreadPool(8);
    try {
      for (Future<Void> result : threads.invokeAll(Collections.nCopies(8, worker))) {
        result.get();
      }
    } finally {
      threads.shutdown();
    }

    assertTrue(wires.size() <= 2, wires.size() + " links");
  }
}
