import static org.junit.jupiter.api.Assertions.assertEquals;

import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.Key;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** A service under load. If its calls cause a finding, hsmbridge fails the test by itself. */
final class Load {
  private static final int CALLS = 100;
  private static final int THREADS = 4;

  interface Call {
    void run(int number) throws Exception;
  }

  private Load() {}

  /** Makes a hundred calls on several threads, and fails if one throws or leaves a session key. */
  static void assertLeavesNoKey(Call call) throws Exception {
    List<Callable<Void>> calls = new ArrayList<>();
    for (int i = 0; i < CALLS; i++) {
      int number = i;
      calls.add(
          () -> {
            call.run(number);
            return null;
          });
    }

    Set<Key> before = sessionKeys();
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      for (Future<Void> result : threads.invokeAll(calls)) {
        result.get();
      }
    } finally {
      threads.shutdown();
    }

    // Not the counts: a garbage collection may meanwhile free keys of earlier tests.
    Set<Key> left = sessionKeys();
    left.removeAll(before);
    assertEquals(0, left.size(), "new session keys in the HSM");
  }

  private static Set<Key> sessionKeys() throws Exception {
    var keys = KeyStoreWithAttributes.getInstance("CloudHSM", Application.HSM);
    keys.load(null, null);
    var attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.TOKEN, false);
    return new HashSet<>(keys.getKeys(attributes));
  }
}
