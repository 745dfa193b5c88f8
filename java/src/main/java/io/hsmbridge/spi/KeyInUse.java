package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.Errors;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Janitor;
import io.hsmbridge.engine.ReturnCodes;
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

/** The key that a JCA object works with; a software key is imported into the HSM for that time. */
final class KeyInUse {

  /** Refusals that mean that an imported key ended with its session. */
  private static final Set<Long> GONE =
      Set.of(
          ReturnCodes.OBJECT_HANDLE_INVALID,
          ReturnCodes.KEY_HANDLE_INVALID,
          ReturnCodes.SESSION_CLOSED,
          ReturnCodes.USER_NOT_LOGGED_IN,
          ReturnCodes.DEVICE_REMOVED);

  /** The sessions in the pool of AWS's client. Each operation that was begun and not finished takes one. */
  private static final int POOL = 1000;

  private static final Set<Reference<KeyInUse>> OPEN = ConcurrentHashMap.newKeySet();

  /** Null without the limits: counting would cost every operation time, and the program collections of garbage. */
  private final Reference<KeyInUse> counted;

  private final Connection connection;

  /** Null if the key is imported. */
  private final HsmKey own;

  private final long handle;

  /** Destroys an imported key; null for one of the HSM's own. */
  private final Cleaner.Cleanable imported;

  /**
   * Starts to use a key, which gets the attributes if it is imported; call {@link #release} afterwards. Throws if the
   * key is destroyed, belongs to another provider, or cannot be imported.
   */
  KeyInUse(Connection connection, Key key, Map<String, Object> attributes) throws InvalidKeyException {
    this.connection = connection;
    counted = connection.hasLimits() ? count() : null;
    if (key instanceof HsmKey given && (given.belongsTo(connection) || !(key instanceof PublicKey))) {
      if (!given.belongsTo(connection)) {
        throw new InvalidKeyException("The " + given + " was made through another provider instance; use that one.");
      }
      if (given.isDestroyed()) {
        throw new InvalidKeyException("The " + given + " is destroyed.");
      }
      own = given;
      handle = given.handle();
      imported = null;
      return;
    }
    own = null;
    Engine engine = connection.engine();
    try {
      long session = SoftwareKeys.importForUse(engine, key, attributes);
      handle = session;
      imported = Janitor.whenUnreachable(this, () -> destroy(engine, session));
    } catch (HsmException e) {
      throw Errors.invalidKey(e);
    }
  }

  private Reference<KeyInUse> count() {
    if (OPEN.size() >= POOL) {
      // AWS's client takes back the sessions of operations that the program has dropped.
      if (hasCollected()) {
        OPEN.removeIf(each -> each.refersTo(null));
      } else {
        OPEN.clear();
      }
      if (OPEN.size() >= POOL) {
        connection.useAddition("open-operations", "");
      }
    }
    Reference<KeyInUse> open = new WeakReference<>(this);
    OPEN.add(open);
    return open;
  }

  /** Collects garbage, unless the JVM's options forbid that. */
  private static boolean hasCollected() {
    Reference<Object> garbage = new WeakReference<>(new Object());
    System.gc();
    return garbage.refersTo(null);
  }

  /**
   * Passes the key's handle to an operation of the engine, and keeps key and session alive meanwhile. Throws
   * IllegalStateException if the program has destroyed the key.
   */
  <T> T use(LongFunction<T> operation) {
    if (own != null && own.isDestroyed()) {
      throw new IllegalStateException("The " + own + " was destroyed after the operation was initialised.");
    }
    try {
      return operation.apply(handle);
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /** Uses the key for the call that ends an operation. */
  <T> T finish(LongFunction<T> operation) {
    finished();
    return use(operation);
  }

  void finished() {
    if (counted != null) {
      OPEN.remove(counted);
    }
  }

  /** Signs, with approvals if the key needs them. */
  byte[] sign(long mechanism, byte[] parameter, byte[] data) {
    return finish(id -> connection.sign(id, mechanism, parameter, data));
  }

  /** Destroys a key, which may be null, if it was imported. Returns null, for the field that held it. */
  static KeyInUse release(KeyInUse key) {
    if (key != null) {
      key.finished();
      if (key.imported != null) {
        key.imported.clean();
      }
    }
    return null;
  }

  private static void destroy(Engine engine, long handle) {
    try {
      engine.destroy(handle);
    } catch (HsmException e) {
      if (!GONE.contains(e.code())) {
        throw Errors.unchecked(e);
      }
    }
  }
}
