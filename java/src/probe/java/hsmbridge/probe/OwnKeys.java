package hsmbridge.probe;

import java.security.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.security.auth.Destroyable;

/** The labels and keys of one run of a check. Another thread may ask what is left of them. */
final class OwnKeys {

  private record Held(Key key, String label) {}

  /** Finds the keys with a label. */
  interface Search {
    List<Key> withLabel(String label) throws Exception;
  }

  private final String prefix;
  private final boolean arePersistent;
  private final List<String> labels = new CopyOnWriteArrayList<>();
  private final List<Held> held = new CopyOnWriteArrayList<>();
  private int count;

  OwnKeys(String prefix, boolean arePersistent) {
    this.prefix = prefix;
    this.arePersistent = arePersistent;
  }

  /** Returns a name that no other key has, for a label or an ID. */
  String newName() {
    count++;
    return prefix + count;
  }

  String newLabel() {
    String label = newName();
    if (arePersistent) {
      labels.add(label);
    }
    return label;
  }

  void add(Key key, String label) {
    held.add(new Held(key, label));
  }

  void destroy(Key key) throws Exception {
    ((Destroyable) key).destroy();
    held.removeIf(each -> each.key() == key);
  }

  /**
   * Destroys all keys that it can; {@link #left} names the others. Persistent keys are searched
   * too, because a call that has failed may still have made one.
   */
  void removeAll(Search search) {
    for (Held each : held) {
      succeeds(() -> destroy(each.key()));
    }
    for (String label : labels) {
      if (succeeds(() -> destroyAll(search.withLabel(label)))) {
        labels.remove(label);
        held.removeIf(each -> each.label().equals(label));
      }
    }
  }

  /** Returns a line for each key that may still exist. */
  List<String> left() {
    List<String> lines = new ArrayList<>();
    for (String label : labels) {
      lines.add(
          label
              + ". If it exists, delete it: cloudhsm-cli key delete --filter attr.label="
              + label);
    }
    for (Held each : held) {
      if (!labels.contains(each.label())) {
        lines.add(each.label() + ". It is a session key, which ends with the probe.");
      }
    }
    return lines;
  }

  private void destroyAll(List<Key> keys) throws Exception {
    for (Key key : keys) {
      destroy(key);
    }
  }

  private static boolean succeeds(Trial.Calls calls) {
    try {
      calls.run();
      return true;
    } catch (Exception | LinkageError e) {
      return false;
    }
  }
}
