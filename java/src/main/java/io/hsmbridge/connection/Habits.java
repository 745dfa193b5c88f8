package io.hsmbridge.connection;

import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.software.SoftwareOnlyThreads;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Tells the engine what a program asks for, and where. The engine decides what is a habit; see docs/production.md.
 * Nothing here fails: the report must not stop a program.
 */
public final class Habits {

  /** Finding the place takes as long as an encryption. So after this many, only one in this many IVs is watched. */
  private static final int WATCHED_IVS = 256;

  /** The subject of requests that are about no particular key or user. */
  private static final long ALWAYS_THE_SAME = 1;

  private static final String IV_NOT_READ = "gcm-iv-not-read";

  private final Connection connection;
  private final AtomicLong ivs = new AtomicLong();
  private volatile boolean isOlderDaemon;

  Habits(Connection connection) {
    this.connection = connection;
  }

  /** Notes that the program has created a provider. */
  public void connected() {
    note("connection", ALWAYS_THE_SAME);
  }

  void loggedIn(String user) {
    note("login", subject(user.hashCode()));
  }

  /** Notes a search with the handles that it found, whether the HSM or a cache has answered it. */
  public void searched(long[] found) {
    note("search", found.length == 0 ? 0 : subject(Arrays.hashCode(found)));
  }

  /** Notes a search for all keys. */
  public void listed() {
    note("search", ALWAYS_THE_SAME);
  }

  /** Notes a read of a key's secret value, the only attribute that a key object does not hold. */
  public void readValue(long handle) {
    note("attributes", handle);
  }

  /** Notes that the program has a new session key. */
  public void madeSessionKey(long handle) {
    note("session-key", handle);
  }

  /**
   * Records that the program does not know the IV of its AES-GCM encryption. The JVM may end at any time, so that cannot
   * wait. Returns the action that withdraws it, for when the program reads the IV; null if this IV is not watched.
   */
  public Runnable encryptedWithOtherIv() {
    long number = ivs.getAndIncrement();
    if (number >= WATCHED_IVS && number % WATCHED_IVS != 0) {
      return null;
    }
    String place = CallSite.current().place();
    tell(engine -> engine.useAddition(IV_NOT_READ, "", place));
    return () -> tell(engine -> engine.withdrawAddition(IV_NOT_READ, "", place));
  }

  private void note(String request, long subject) {
    tell(
        engine -> {
          CallSite site = CallSite.current();
          engine.noteRequest(request, subject, site.path(), site.place());
        });
  }

  private void tell(Consumer<Engine> message) {
    if (isOlderDaemon || SoftwareOnlyThreads.isMarked()) {
      return;
    }
    try {
      message.accept(connection.engine());
    } catch (HsmException e) {
      // Other failures are left to the next operation that needs the HSM.
      isOlderDaemon = e.code() == ReturnCodes.ARGUMENTS_BAD;
    }
  }

  /** Returns a subject that is not 0. */
  private static long subject(int hash) {
    return Integer.toUnsignedLong(hash) + 1;
  }
}
