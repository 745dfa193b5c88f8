package io.hsmbridge.connection;

import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.software.SoftwareOnlyThreads;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Tells the engine what a program asks for, and where. The engine decides what is a habit; see
 * docs/production.md. Nothing here fails: the report must not stop a program.
 */
public final class Habits {

  private static final int MAX_CAREFUL_CALLERS = 1024;

  /**
   * The subject of a request about no particular key or user. No handle is this large, so hashes
   * start here.
   */
  private static final long NO_KEY = 1L << 62;

  private static final String IV_NOT_READ = "gcm-iv-not-read";

  private final Connection connection;

  /**
   * The calls that have read the IV back. Watching them further would cost two requests each time.
   */
  private final Set<String> carefulCallers = ConcurrentHashMap.newKeySet();

  private volatile boolean isOlderDaemon;

  Habits(Connection connection) {
    this.connection = connection;
  }

  /** Notes that the program has created a provider. */
  public void connected() {
    note("connection", NO_KEY);
  }

  void loggedIn(String user) {
    note("login", subject(user.hashCode()));
  }

  /** Notes a search with the handles that it found, whether the HSM or a cache has answered it. */
  public void searched(Object query, long[] found) {
    // Of a pair, the private key has the higher handle.
    note(
        "search",
        Arrays.stream(found).max().orElseGet(() -> subject(String.valueOf(query).hashCode())));
  }

  /** Notes a search for all keys. */
  public void listed() {
    note("search", NO_KEY);
  }

  /**
   * Notes a read of a key's numbers or encoding, unless the JDK makes it, which the program cannot
   * change.
   */
  public void readAttribute(long handle) {
    if (CallSite.isCalledByProgram()) {
      note("attributes", handle);
    }
  }

  /** Notes that the program has a new session key. */
  public void madeSessionKey(long handle) {
    note("session-key", handle);
  }

  /**
   * Records that the program does not know the IV of its AES-GCM encryption. The JVM may end at any
   * time, so that cannot wait. Returns the action that withdraws it, for when the program reads the
   * IV; null if this IV is not watched.
   */
  public Runnable encryptedWithOtherIv() {
    String caller = CallSite.nearestCall();
    if (carefulCallers.contains(caller)) {
      return null;
    }

    String place = CallSite.current().place();
    tell(engine -> engine.recordFinding(IV_NOT_READ, "", place));
    return () -> {
      tell(engine -> engine.withdrawAddition(IV_NOT_READ, "", place));
      if (carefulCallers.size() < MAX_CAREFUL_CALLERS) {
        carefulCallers.add(caller);
      }
    };
  }

  /** Watches all callers again. */
  void forget() {
    carefulCallers.clear();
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

  private static long subject(int hash) {
    return NO_KEY + Integer.toUnsignedLong(hash);
  }
}
