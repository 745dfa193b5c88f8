package io.hsmbridge.connection;

import io.hsmbridge.caller.CallSite;
import io.hsmbridge.caller.Calls;
import io.hsmbridge.caller.KeyOrigin;
import io.hsmbridge.caller.KeyRead;
import io.hsmbridge.caller.Place;
import io.hsmbridge.caller.Team;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Log;
import io.hsmbridge.engine.RefusalTexts;
import io.hsmbridge.finding.Notice;
import io.hsmbridge.finding.Outbox;
import io.hsmbridge.finding.Work;
import io.hsmbridge.software.SoftwareOnlyThreads;
import java.security.Key;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.logging.Level;

/**
 * Tells the engine what only the provider knows: what a program asks for, and where. It decides
 * nothing; see docs/testing/report.md. Only the strict mode's refusal stops the program here.
 */
public final class Observer {

  /**
   * The subject of a request about no particular key or user. No handle is this large, so hashes
   * start here.
   */
  private static final long NO_KEY = 1L << 62;

  /** Finding a place takes longer than AES-GCM, so further IVs in a second count without one. */
  private static final int IVS_WITH_PLACE = 256;

  private final Connection connection;
  private final AtomicLong ivs = new AtomicLong();
  private volatile long ivsSince = System.nanoTime();
  private volatile long testOfIvs;

  /** The families with a request for what AWS lacks. The engine needs no word of other uses. */
  private final Set<Long> askedFamilies = ConcurrentHashMap.newKeySet();

  /** Set from a thread's failed signature to its next one. */
  private final ThreadLocal<Boolean> hasFailedSignature = new ThreadLocal<>();

  /** What to record when the program next uses a key, by the key's handle. */
  private final Map<Long, Runnable> atNextUse = new ConcurrentHashMap<>();

  /** The places of {@code setKeyEntry}, by the handles of the keys that wait for {@code store}. */
  private final Map<Long, Place> unstored = new ConcurrentHashMap<>();

  Observer(Connection connection) {
    this.connection = connection;
  }

  /** Returns the place in the program that is calling. */
  public static Place place() {
    return CallSite.current().place();
  }

  /**
   * Records that the program does something that may fail with AWS.
   *
   * @param name one of docs/reference/findings.md
   * @param detail such as the name of an algorithm; never a secret
   * @param exception converts the strict mode's refusal into AWS's exception
   */
  public <E extends Exception> void found(
      String name, String detail, Place place, Work work, Function<HsmException, E> exception)
      throws E {
    try {
      if (!SoftwareOnlyThreads.isMarked()) {
        connection.engine().recordFinding(name, detail, place, work);
      }
    } catch (HsmException e) {
      // Other failures are left to the operation that needs the HSM.
      if (RefusalTexts.isByStrictMode(e, name)) {
        throw exception.apply(e);
      }
    }
  }

  /**
   * Records that the provider itself refuses a call because of a rule of CloudHSM. An exception of
   * its own says so with a {@code Refusal} instead.
   */
  public void refused(String name, String detail, Work work) {
    tell(engine -> engine.recordRefusal(name, detail, place(), work));
    if (work.isRequest()) {
      askedForAlgorithm(work.key());
    }
  }

  /** Notes that a {@link Work#request} has succeeded, which handles its earlier refusals. */
  public void succeeded(Work request) {
    usedAlgorithm(request.key());
  }

  /** Records a finding whose effect is a note. It does not open a deferred connection. */
  public void noted(String name, String detail) {
    Notice notice = Notice.note(name, detail);
    if (connection.isOpen()) {
      offer(notice);
    } else {
      Outbox.send(notice);
    }
  }

  /** Sends a notice if there is a connection, and returns whether it has arrived. Never throws. */
  boolean offer(Notice notice) {
    if (!connection.isOpen() || SoftwareOnlyThreads.isMarked()) {
      return false;
    }
    try {
      Engine engine = connection.engine();
      switch (notice.kind()) {
        case NOTE -> engine.recordNote(notice.name(), notice.detail(), notice.place());
        case FAILURE -> engine.recordFailure(notice.name(), notice.detail(), notice.place());
        case CLUE -> engine.recordClue(notice.name(), notice.detail(), notice.place());
      }
      return true;
    } catch (RuntimeException e) {
      // The daemon is gone, or the host is ending. The program must get its own exception.
      return false;
    }
  }

  /**
   * Gives the engine the place of a call that it may have recorded as a refusal, and returns
   * whether to repeat the call.
   */
  static boolean locateRefusal(Engine engine) {
    AtomicBoolean isAccepted = new AtomicBoolean();
    tell(() -> engine, same -> isAccepted.set(same.locateRefusal(place())));
    return isAccepted.get();
  }

  /** Makes {@link #usedAlgorithm} report the next use of a family. Call it after the request. */
  public void askedForAlgorithm(long family) {
    askedFamilies.add(family);
  }

  /** Notes that the program uses an algorithm; those of a family can replace each other. */
  public void usedAlgorithm(long family) {
    if (!askedFamilies.isEmpty() && askedFamilies.remove(family)) {
      tell(engine -> engine.noteRequest("algorithm", family, 0, Place.NOWHERE));
    }
  }

  /** Notes the message of a signature that has failed: the engine has seen only its digest. */
  public void failedSignature(long fingerprint) {
    hasFailedSignature.set(true);
    tell(engine -> engine.noteRequest("refused-message", fingerprint, 0, Place.NOWHERE));
  }

  /** Notes the message of the next signature, if this thread's last one has failed. */
  public void beginsSignature(long fingerprint) {
    if (hasFailedSignature.get() != null) {
      hasFailedSignature.remove();
      tell(engine -> engine.noteRequest("message", fingerprint, 0, Place.NOWHERE));
    }
  }

  /** Keeps a finding that matters only if the program goes on to use a key. */
  public void whenUsed(long handle, Runnable record) {
    atNextUse.put(handle, record);
  }

  /** Notes that an operation begins with a key. */
  public void uses(long handle) {
    Runnable record = atNextUse.isEmpty() ? null : atNextUse.remove(handle);
    if (record != null) {
      record.run();
    }
  }

  /** Notes that the program has created a provider. */
  public void connected() {
    Team.noteCreatorOfProvider();
    note("connection", NO_KEY);
  }

  void loggedIn(String user) {
    note("login", subject(user.hashCode()));
  }

  /** Notes a search with the handles that it found, whether the HSM or a cache has answered it. */
  public void searched(Object query, long[] found) {
    DefaultProviders.used(connection);
    note("search", subjectOf(query, found));
  }

  /**
   * Notes the search by which the program asks for one key, as {@link #searched} does.
   *
   * @param key what the program gets; null if there is none
   */
  public void lookedUp(Object query, long[] found, Key key) {
    DefaultProviders.used(connection);
    CallSite site = CallSite.current();
    KeyOrigin.give(key, site);

    note(key == null ? "found-no-key" : "search", subjectOf(query, found), site);
  }

  /** Of a pair, the private key has the higher handle. */
  private static long subjectOf(Object query, long[] found) {
    return Arrays.stream(found).max().orElseGet(() -> subject(String.valueOf(query).hashCode()));
  }

  /**
   * Notes that a keystore has no certificate for a private key.
   *
   * @param hasNoneAtAll whether it has no other certificate either
   */
  public void foundNoCertificate(boolean hasNoneAtAll) {
    if (hasNoneAtAll && Calls.isByKeyManager()) {
      noted("key-without-chain", "");
    } else {
      offer(Notice.clue("no-certificate"));
    }
  }

  /** Notes a search for all keys. */
  public void listed() {
    DefaultProviders.used(connection);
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

  /** Notes that such a read has got null. */
  public void readNoEncoding(long handle) {
    Optional<String> service = KeyRead.ofChosenProvider();
    if (service.isPresent()) {
      refused("key-in-other-provider", service.get(), workWith(handle, service.get()));
    } else if (CallSite.isCalledByProgram()) {
      connection.recordFinding("null-encoding", "");
    } else if (KeyRead.isByOthers()) {
      offer(Notice.clue("no-bytes"));
    }
  }

  /**
   * Notes that a key has done the work of a service such as {@code Signature}. That handles another
   * provider's failure with the same key and service.
   */
  public void workedWith(long handle, String service) {
    if (!askedFamilies.isEmpty()) {
      succeeded(workWith(handle, service));
    }
  }

  private static Work workWith(long handle, String service) {
    return Work.request(service, handle);
  }

  /** Notes that a keystore has got a key that only {@code store} will make persistent. */
  public void addedEntry(long handle) {
    Place place = place();
    if (unstored.putIfAbsent(handle, place) == null) {
      tell(engine -> engine.noteRequest("new-entry", 0, 0, place));
    }
  }

  /** Notes that a key waits for {@code store} no longer: it is persistent, or destroyed. */
  public void settledEntry(long handle) {
    Place place = unstored.remove(handle);
    if (place != null) {
      tell(engine -> engine.noteRequest("settled-entry", 0, 0, place));
    }
  }

  /** Notes that the program has a new key, and returns its attributes, in one call. */
  public Map<String, Object> madeKey(long handle, CallSite site) {
    DefaultProviders.used(connection);
    Engine engine = connection.engine();
    return SoftwareOnlyThreads.isMarked()
        ? engine.attributes(handle)
        : engine.newKey(handle, pathOf(site), site.place());
  }

  /** Notes where the program has made a key that it gets no object for. */
  public void madeKey(Place place) {
    DefaultProviders.used(connection);
    tell(engine -> engine.noteRequest("new-key", 0, 0, place));
  }

  /**
   * Notes where the HSM has just made an IV. Returns what to run when the program has read it, or
   * will never get the result that it belongs to.
   */
  public Runnable madeIv(boolean hasOtherIv) {
    long now = System.nanoTime();
    long test = Environments.current().testNumber();
    if (now - ivsSince > TimeUnit.SECONDS.toNanos(1) || test != testOfIvs) {
      ivsSince = now;
      testOfIvs = test;
      ivs.set(0);
    }
    if (ivs.getAndIncrement() >= IVS_WITH_PLACE) {
      return () -> tell(engine -> engine.noteRequest("iv", 0, 0, Place.NOWHERE));
    }

    Place place = CallSite.current().placeWithoutKey();
    long subject = hasOtherIv ? 0 : 1;
    tell(engine -> engine.noteRequest("new-iv", subject, 0, place));
    return () -> tell(engine -> engine.noteRequest("iv", subject, 0, place));
  }

  private void note(String request, long subject) {
    note(request, subject, CallSite.current());
  }

  private void note(String request, long subject, CallSite site) {
    tell(engine -> engine.noteRequest(request, subject, pathOf(site), site.place()));
  }

  private static long pathOf(CallSite site) {
    return site.path(Environments.current().judgesEachTest());
  }

  private void tell(Consumer<Engine> message) {
    tell(connection::engine, message);
  }

  private static void tell(Supplier<Engine> engine, Consumer<Engine> message) {
    try {
      if (!SoftwareOnlyThreads.isMarked()) {
        message.accept(engine.get());
      }
    } catch (HsmException e) {
      // The next operation that needs the HSM reports such a failure.
      Log.LOGGER.log(Level.FINE, "The HSM has not got an observation", e);
    }
  }

  private static long subject(int hash) {
    return NO_KEY + Integer.toUnsignedLong(hash);
  }
}
