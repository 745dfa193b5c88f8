import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.ProviderException;
import java.security.Signature;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;
import javax.security.auth.DestroyFailedException;

/**
 * One thread of the load: quick, slow and long requests, session keys and token keys, each with a check of its result.
 * The storm in tests/provider covers the other algorithms.
 */
final class Worker implements Runnable {

  private static final int MAX_KEPT = 5;

  /** The codes that any request may get while daemons restart and disks are full. */
  private static final Set<Long> LOST =
      Set.of(
          ReturnCodes.DEVICE_REMOVED, ReturnCodes.DEVICE_BUSY, ReturnCodes.DEVICE_MEMORY, ReturnCodes.SESSION_COUNT);

  /** The codes for a session key that was lost. */
  private static final Set<Long> GONE = Set.of(ReturnCodes.OBJECT_HANDLE_INVALID, ReturnCodes.KEY_HANDLE_INVALID);

  private static final List<Class<? extends Exception>> DOCUMENTED =
      List.of(
          GeneralSecurityException.class, ProviderException.class, IllegalStateException.class,
          KeyUsageException.class, DestroyFailedException.class, IOException.class);

  private final Stock stock;
  private final Load load;
  private final String name;
  private final Random random;
  private final List<Map.Entry<String, Action>> actions;
  private final Deque<SecretKey> kept = new ArrayDeque<>();
  private final Deque<String> labels = new ArrayDeque<>();
  private SecretKey sessionKey;
  /** The chapter of the operation under way, or of the last one. */
  volatile Chapter last;
  private int keyCount;

  /** When the operation under way began, 0 if none is. */
  volatile long since;

  private interface Action {
    void run() throws Exception;
  }

  Worker(Stock stock, Load load, int number, long seed) {
    this.stock = stock;
    this.load = load;
    name = Load.NAME + number;
    random = new Random(seed * 1_000 + number);
    actions = List.of(
        Map.entry("sign ECDSA", () -> sign("SHA256withECDSA", "SunEC", stock.ec)),
        Map.entry("sign RSA", () -> sign("SHA256withRSA", "SunRsaSign", stock.rsa)),
        Map.entry("encrypt CBC", this::cbc),
        Map.entry("use a session key", this::useSessionKey),
        Map.entry("keep a key", this::keep),
        Map.entry("find a key", this::find));
  }

  @Override
  public void run() {
    while (!load.isStopped()) {
      Chapter chapter = load.chapter;
      if (chapter != last) {
        // A session key that was lost in one chapter must not cause a refusal in the next.
        last = chapter;
        sessionKey = null;
      }

      Map.Entry<String, Action> action = actions.get(random.nextInt(actions.size()));
      load.resting.readLock().lock();
      long start = System.nanoTime();
      since = start;
      try {
        action.getValue().run();
        chapter.done(System.nanoTime() - start);
      } catch (Exception e) {
        recordFailure(chapter, action.getKey(), e);
      } finally {
        since = 0;
        load.resting.readLock().unlock();
      }

      LockSupport.parkNanos(Load.PAUSE_NANOS);
    }
  }

  private void recordFailure(Chapter chapter, String action, Exception e) {
    Long code = codeOf(e);
    boolean documented =
        DOCUMENTED.stream().anyMatch(type -> type.isInstance(e))
            || e.getClass().getPackageName().equals("com.amazonaws.cloudhsm.jce.jni.exception");
    boolean ofSession = action.contains("session key");
    if (code != null && documented && (LOST.contains(code) || ofSession && GONE.contains(code))) {
      chapter.refused(action + ": " + e.getClass().getName() + " 0x" + Long.toHexString(code));
    } else {
      load.problem(action + " in " + name, e);
    }
    if (ofSession) {
      sessionKey = null;
    }
  }

  private static Long codeOf(Throwable e) {
    for (Throwable cause = e; cause != null; cause = cause.getCause()) {
      if (cause instanceof HsmException refusal) {
        return refusal.code();
      }
    }
    return null;
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  private byte[] data(int maxLength) {
    byte[] data = new byte[random.nextInt(maxLength + 1)];
    random.nextBytes(data);
    return data;
  }

  private void sign(String algorithm, String software, KeyPair pair) throws Exception {
    byte[] data = data(200);
    Signature signer = Signature.getInstance(algorithm, stock.provider);
    signer.initSign(pair.getPrivate());
    signer.update(data);
    Signature verifier = Signature.getInstance(algorithm, software);
    verifier.initVerify(pair.getPublic());
    verifier.update(data);
    require(verifier.verify(signer.sign()), software + " refuses a signature");
  }

  private void cbc() throws Exception {
    byte[] data = data(20_000);
    IvParameterSpec iv = new IvParameterSpec(new byte[16]);
    Cipher own = Cipher.getInstance("AES/CBC/PKCS5Padding", stock.provider);
    own.init(Cipher.ENCRYPT_MODE, stock.aes, iv);
    byte[] encrypted = own.doFinal(data);
    Cipher software = Cipher.getInstance("AES/CBC/PKCS5Padding", "SunJCE");
    software.init(Cipher.ENCRYPT_MODE, stock.aesTwin, iv);
    require(Arrays.equals(software.doFinal(data), encrypted), "CBC encrypts wrongly");
    own.init(Cipher.DECRYPT_MODE, stock.aes, iv);
    require(Arrays.equals(own.doFinal(encrypted), data), "CBC decrypts wrongly");
  }

  private byte[] encryptZeros(SecretKey key) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/CBC/NoPadding", stock.provider);
    cipher.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(new byte[16]));
    return cipher.doFinal(new byte[32]);
  }

  private void useSessionKey() throws Exception {
    if (sessionKey == null) {
      sessionKey = stock.generate("session " + name, false);
    }
    require(Arrays.equals(encryptZeros(sessionKey), encryptZeros(sessionKey)), "a session key has changed");
    if (random.nextBoolean()) {
      sessionKey.destroy();
      sessionKey = null;
    }
  }

  private void keep() throws Exception {
    String label = "kept " + name + " " + keyCount++;
    System.out.println("try " + label);
    SecretKey key = stock.generate(label, true);
    System.out.println("keep " + label);
    kept.add(key);
    labels.add(label);
    if (kept.size() > MAX_KEPT) {
      System.out.println("leave " + labels.remove());
      kept.remove().destroy();
    }
  }

  private void find() throws Exception {
    KeyStore store = KeyStore.getInstance("CloudHSM", stock.provider);
    store.load(null, null);
    if (!labels.isEmpty()) {
      require(store.getKey(labels.peekLast(), null) != null, "a kept key is not found");
    }
    require(store.getKey("nobody's label", null) == null, "a key is found that nobody keyCount");
  }
}
