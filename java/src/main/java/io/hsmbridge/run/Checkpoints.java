package io.hsmbridge.run;

import io.hsmbridge.context.JvmWide;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The earlier states of an HSM to which tests return. */
public final class Checkpoints {

  /** A state of the HSM and of the JVM's way to it. Each is equal only to itself. */
  public static final class Checkpoint {
    private final JvmState jvm = JvmState.capture();

    private Checkpoint() {}
  }

  private static final String UNDOES_REGISTRATION =
      "hsmbridge: WARNING: A static initializer has registered the provider CloudHSM, and"
          + " @CloudHsmTest undoes that for later classes. To keep it as in production, use a file. "
          + PropertiesFile.MISSING;

  private final LocalHsm hsm;
  private final Deque<Checkpoint> saved = new ArrayDeque<>();

  Checkpoints(LocalHsm hsm) {
    this.hsm = hsm;
  }

  /** Makes the HSM the current one, and adds a checkpoint. */
  public Checkpoint save() {
    OpenHsms.makeCurrent(hsm);
    hsm.control().save();
    saved.push(new Checkpoint());
    return saved.peek();
  }

  /** Returns to a checkpoint, and drops it with all later ones. One that is dropped is ignored. */
  public void restore(Checkpoint checkpoint) {
    while (hsm.isOpen() && saved.contains(checkpoint)) {
      OpenHsms.makeCurrent(hsm);
      JvmState jvm = saved.pop().jvm;
      // Otherwise providers and properties are the program's, which may set them only once.
      if (hsm.mode() == LoginMode.FIXTURE) {
        rollBack(jvm);
      }
      removedKeys(hsm.home()).addAll(hsm.control().restore());
    }
  }

  /**
   * Returns the handles of the persistent keys that rollbacks have removed, for all class loaders.
   */
  static Set<Long> removedKeys(Path home) {
    return JvmWide.value("removed keys of " + home, ConcurrentHashMap::newKeySet);
  }

  /** A static initializer does not run again, so its provider stays until the class ends. */
  private void rollBack(JvmState jvm) {
    if (!JvmState.hasProviderOfStaticInitializer()) {
      jvm.restore();
    } else if (saved.isEmpty()) {
      System.err.println(UNDOES_REGISTRATION);
      jvm.restore();
    } else {
      jvm.restoreProperties();
    }
  }
}
