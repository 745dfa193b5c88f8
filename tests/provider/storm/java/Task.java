import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import javax.crypto.Mac;
import javax.crypto.SecretKey;

/** The context of a storm's actions in one thread: the shared keys, and its own seeded randomness. */
record Task(KeyStock stock, Doomed doomed, Random random) {

  /** One operation with a check of its result. */
  interface Action {
    void run(Task task) throws Exception;
  }

  byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }

  /** Returns data of a few blocks, and now and then of up to the maximum length. */
  byte[] data(int maxLength) {
    return bytes(random.nextInt(1 + (oneIn(16) ? maxLength : Math.min(maxLength, 70))));
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  /** Usually returns the key in the HSM, sometimes its copy in software, which is imported while it is used. */
  SecretKey key(KeyStock.Secret secret) {
    return oneIn(4) ? secret.software() : secret.own();
  }

  PublicKey publicKey(KeyStock.Pair pair) {
    return (oneIn(4) ? pair.software() : pair.own()).getPublic();
  }

  /** Returns the software key less often, because its import is slow. */
  PrivateKey privateKey(KeyStock.Pair pair) {
    return (oneIn(16) ? pair.software() : pair.own()).getPrivate();
  }

  /** Checks that a new key has the value of a software key, and destroys it. */
  void checkSecret(SecretKey key, Key software) throws Exception {
    byte[] data = bytes(8);
    same("HMAC with " + key, Jca.mac("SunJCE", "HmacSHA256", software).doFinal(data), mac("HmacSHA256", key, data));
    key.destroy();
  }

  /** Computes a MAC of data in two pieces, sometimes after a reset. */
  byte[] mac(String name, SecretKey key, byte[] data) throws Exception {
    Mac mac = Jca.mac(Jca.HSM, name, key);
    if (oneIn(4)) {
      mac.update(bytes(5));
      mac.reset();
    }
    int first = random.nextInt(data.length + 1);
    mac.update(data, 0, first);
    return mac.doFinal(Arrays.copyOfRange(data, first, data.length));
  }

  static void same(String what, byte[] expected, byte[] actual) {
    require(Arrays.equals(expected, actual), what + " differs at byte " + Arrays.mismatch(expected, actual));
  }

  static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new AssertionError(otherwise);
    }
  }

  /** Requires that a call throws an exception of a class, whose message contains a text. */
  static void refused(Class<?> exception, String text, Callable<?> call) throws Exception {
    try {
      call.call();
    } catch (Exception e) {
      if (exception.isInstance(e) && e.getMessage().contains(text)) {
        return;
      }
      throw e;
    }
    throw new AssertionError("No " + exception.getSimpleName());
  }
}
