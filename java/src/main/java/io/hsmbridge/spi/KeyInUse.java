package io.hsmbridge.spi;

import io.hsmbridge.caller.CallSite;
import io.hsmbridge.caller.KeyOrigin;
import io.hsmbridge.caller.Place;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.DefaultProviders;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Janitor;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.key.SoftwareKeys;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.PublicKey;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;

/**
 * The key that a JCA object works with; a software key is imported into the HSM while it is in use.
 */
final class KeyInUse {

  /** The return codes for an imported key that ended with its session. */
  private static final Set<Long> SESSION_ENDED =
      Set.of(
          ReturnCodes.SESSION_CLOSED, ReturnCodes.USER_NOT_LOGGED_IN, ReturnCodes.DEVICE_REMOVED);

  /**
   * The size of the session pool of AWS's client. Each unfinished operation occupies one session.
   */
  private static final int POOL = 1000;

  private static final Set<Reference<KeyInUse>> OPEN = ConcurrentHashMap.newKeySet();

  /**
   * Null unless AWS's limits apply: counting slows every operation down and triggers garbage
   * collections.
   */
  private final Reference<KeyInUse> openReference;

  private final Connection connection;

  /** The type of the JCA object, such as {@code Signature}. */
  private final String service;

  /** Null if the key is imported. */
  private final HsmKey own;

  private final long handle;

  /**
   * Where the program has passed a secret or private key in software; null for any other key. The
   * engine records the import of such a key, but a JCA object may outlive a test.
   */
  private final Place placeOfImport;

  /** Destroys an imported key; null for one of the HSM's own. */
  private final Cleaner.Cleanable cleanup;

  /**
   * Starts to use a key; call {@link #release} afterwards. A software key is imported with the
   * attributes.
   */
  KeyInUse(Connection connection, String service, Key key, Map<String, Object> attributes)
      throws InvalidKeyException {
    this.connection = connection;
    this.service = service;
    KeyOrigin.workWith(key);
    openReference = connection.hasLimits() ? countAsOpen() : null;

    if (key instanceof HsmKey hsmKey
        && (hsmKey.belongsTo(connection) || !(key instanceof PublicKey))) {
      if (!hsmKey.belongsTo(connection)) {
        throw Refusal.ofThisProvider(
            "a key of another provider instance",
            new InvalidKeyException(
                "The " + hsmKey + " was made through another provider instance; use that one."));
      }
      if (hsmKey.isDestroyed()) {
        throw Refusal.ofAnyProvider(new InvalidKeyException("The " + hsmKey + " is destroyed."));
      }
      own = hsmKey;
      handle = hsmKey.handle();
      cleanup = null;
      placeOfImport = null;
      connection.observer().uses(handle);
      return;
    }

    own = null;
    placeOfImport = key instanceof PublicKey ? null : CallSite.current().place();
    Engine engine = connection.engine();
    try {
      long session = SoftwareKeys.importForUse(engine, key, attributes);
      handle = session;
      cleanup = Janitor.whenUnreachable(this, () -> destroy(engine, session));
    } catch (HsmException e) {
      throw ExceptionMapping.invalidKey(e);
    }
    if (placeOfImport != null) {
      connection.observer().madeKey(placeOfImport);
    }
  }

  private Reference<KeyInUse> countAsOpen() {
    if (OPEN.size() >= POOL) {
      // AWS's client takes back the sessions of operations that the program has dropped.
      if (collectGarbage()) {
        OPEN.removeIf(each -> each.refersTo(null));
      } else {
        OPEN.clear();
      }
      if (OPEN.size() >= POOL) {
        connection.recordFinding("open-operations", "");
      }
    }
    Reference<KeyInUse> open = new WeakReference<>(this);
    OPEN.add(open);
    return open;
  }

  /** Collects garbage, unless the JVM's options forbid that. */
  private static boolean collectGarbage() {
    Reference<Object> garbage = new WeakReference<>(new Object());
    System.gc();
    return garbage.refersTo(null);
  }

  /** Runs an operation with the key's handle, and keeps key and session alive meanwhile. */
  <T> T use(LongFunction<T> operation) {
    if (own != null && own.isDestroyed()) {
      throw Refusal.ofAnyProvider(
          new IllegalStateException(
              "The " + own + " was destroyed after the operation was initialised."));
    }
    if (placeOfImport != null) {
      connection
          .observer()
          .found("software-key-in-init", "", placeOfImport, Work.NONE, ExceptionMapping::unchecked);
    }
    try {
      return operation.apply(handle);
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /** Uses the key for the service's own work, such as encrypting. */
  <T> T work(LongFunction<T> operation) {
    DefaultProviders.used(connection);
    T result = use(operation);
    if (own != null) {
      own.noteWork(service);
    }
    return result;
  }

  /** Uses the key for the call that ends an operation. */
  <T> T finish(LongFunction<T> operation) {
    markFinished();
    return work(operation);
  }

  void markFinished() {
    if (openReference != null) {
      OPEN.remove(openReference);
    }
  }

  /** Signs, with approvals if the key needs them. */
  byte[] sign(long mechanism, byte[] parameter, byte[] data) {
    return finish(id -> connection.sign(id, mechanism, parameter, data));
  }

  /**
   * Destroys a key, which may be null, if it was imported. Returns null, for the field that held
   * it.
   */
  static KeyInUse release(KeyInUse key) {
    if (key != null) {
      key.markFinished();
      if (key.cleanup != null) {
        key.cleanup.clean();
      }
    }
    return null;
  }

  private static void destroy(Engine engine, long handle) {
    try {
      engine.destroy(handle);
    } catch (HsmException e) {
      if (!e.isMissingKey() && !SESSION_ENDED.contains(e.code())) {
        throw ExceptionMapping.unchecked(e);
      }
    }
  }
}
