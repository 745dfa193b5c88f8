import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import java.security.InvalidKeyException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SignatureException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReferenceArray;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;

/** Keys that some threads destroy while others use them: a result is correct, or a refusal for a destroyed key. */
final class Doomed {

  private record Keys(SecretKey secret, KeyPair pair) {}

  private interface Use {
    void run(Task task, Keys keys, Keys others) throws Exception;
  }

  private static final int COUNT = 6;
  private static final String ECDSA = "SHA256withECDSA";

  private final AtomicReferenceArray<Keys> slots = new AtomicReferenceArray<>(COUNT);

  Doomed() throws Exception {
    for (int i = 0; i < COUNT; i++) {
      replace(i, newKeys());
    }
  }

  static void addTo(Map<String, Task.Action> table) {
    for (String copy : List.of("", " once more")) {
      table.put("doomed replace" + copy, task -> task.doomed().replace(task.random().nextInt(COUNT), newKeys()));
      table.put("doomed encrypt" + copy, task -> task.doomed().use(task, Doomed::encrypt));
      table.put("doomed authenticate" + copy, task -> task.doomed().use(task, Doomed::authenticate));
      table.put("doomed sign" + copy, task -> task.doomed().use(task, Doomed::sign));
      table.put("doomed wrap" + copy, task -> task.doomed().use(task, Doomed::wrap));
    }
  }

  void destroyAll() throws Exception {
    for (int i = 0; i < COUNT; i++) {
      replace(i, null);
    }
  }

  private static Keys newKeys() throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("EC", Jca.HSM).generateKeyPair();
    return new Keys(Jca.generateKey("AES", Jca.size(256)), pair);
  }

  private void replace(int index, Keys next) throws Exception {
    Keys old = slots.getAndSet(index, next);
    if (old != null) {
      Jca.destroy(old.secret());
      Jca.destroy(old.pair());
    }
  }

  private void use(Task task, Use use) throws Exception {
    Keys keys = slots.get(task.random().nextInt(COUNT));
    Keys others = slots.get(task.random().nextInt(COUNT));
    try {
      use.run(task, keys, others);
    } catch (InvalidKeyException | IllegalStateException | KeyUsageException | SignatureException e) {
      // The destroying thread marks the Java object a moment after the HSM has deleted the key. The secret goes first.
      for (int wait = 0; !keys.secret().isDestroyed() && !others.secret().isDestroyed(); wait++) {
        if (wait == 500) {
          throw e;
        }
        Thread.sleep(10);
      }
    }
  }

  private static void encrypt(Task task, Keys keys, Keys others) throws Exception {
    byte[] plain = task.bytes(64);
    Cipher cipher = Jca.cipher("AES/ECB/PKCS5Padding", Cipher.ENCRYPT_MODE, keys.secret(), null);
    byte[] encrypted = CipherActions.inPieces(task, cipher, plain);
    cipher.init(Cipher.DECRYPT_MODE, keys.secret());
    Task.same("the plaintext", plain, CipherActions.inPieces(task, cipher, encrypted));
  }

  private static void authenticate(Task task, Keys keys, Keys others) throws Exception {
    byte[] data = task.bytes(40);
    Task.same("the second MAC", task.mac("AESCMAC", keys.secret(), data), task.mac("AESCMAC", keys.secret(), data));
  }

  private static void sign(Task task, Keys keys, Keys others) throws Exception {
    byte[] data = task.bytes(40);
    byte[] signed = Jca.sign(Jca.HSM, ECDSA, keys.pair().getPrivate(), null, data);
    for (String provider : List.of("SunEC", Jca.HSM)) {
      Task.require(Jca.verifies(provider, ECDSA, keys.pair().getPublic(), null, data, signed), provider + " refuses");
    }
  }

  private static void wrap(Task task, Keys keys, Keys others) throws Exception {
    Cipher cipher = Jca.cipher("AESWrap/ECB/ZeroPadding", Cipher.WRAP_MODE, keys.secret(), null);
    byte[] wrapped = cipher.wrap(others.secret());
    cipher.init(Cipher.UNWRAP_MODE, keys.secret());
    SecretKey unwrapped = (SecretKey) cipher.unwrap(wrapped, "AES", Cipher.SECRET_KEY);
    try {
      byte[] data = task.bytes(16);
      Task.same("the MAC", task.mac("AESCMAC", others.secret(), data), task.mac("AESCMAC", unwrapped, data));
    } finally {
      unwrapped.destroy();
    }
  }
}
