import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;

/** Encrypts and decrypts, and compares with SunJCE. */
final class CipherActions {

  private CipherActions() {}

  static void addTo(Map<String, Task.Action> table) {
    Jca.BLOCK_CIPHERS.forEach(name -> table.put("Cipher." + name, task -> block(task, name)));
    table.put("Cipher." + Jca.GCM, CipherActions::gcm);
    table.put("Cipher.RSA/ECB/NoPadding", task -> rsa(task, "RSA/ECB/NoPadding", null, 0));
    table.put("Cipher.RSA/ECB/PKCS1Padding", task -> rsa(task, "RSA/ECB/PKCS1Padding", null, 11));
    Jca.OAEP_HASHES.forEach((padding, hash) -> table.put("Cipher.RSA" + padding,
        task -> rsa(task, "RSA" + padding, Jca.oaep(hash), 2 + 2 * Jca.pss(hash).getSaltLength())));
  }

  private static void block(Task task, String name) throws Exception {
    int size = name.startsWith("AES") ? 16 : 8;
    KeyStock.Secret key = task.pick(size == 16 ? task.stock().aes : task.stock().desede);
    IvParameterSpec iv = name.contains("ECB") ? null : new IvParameterSpec(task.bytes(size));
    byte[] plain = task.data(70_000);
    if (name.endsWith("NoPadding") && !name.contains("CTR")) {
      plain = Arrays.copyOf(plain, plain.length - plain.length % size);
    }
    byte[] expected = Jca.jdkCipher(name, Cipher.ENCRYPT_MODE, key.software(), iv).doFinal(plain);
    Cipher cipher = Jca.cipher(name, Cipher.ENCRYPT_MODE, task.key(key), iv);
    Task.same("the ciphertext", expected, inPieces(task, cipher, plain));
    if (task.oneIn(3)) {
      Task.same("the second ciphertext", expected, inPieces(task, cipher, plain));
    }
    cipher.init(Cipher.DECRYPT_MODE, task.key(key), iv);
    Task.same("the plaintext", plain, inPieces(task, cipher, expected));
  }

  private static void gcm(Task task) throws Exception {
    KeyStock.Secret key = task.pick(task.stock().aes);
    byte[] plain = task.data(16_000);
    byte[] aad = task.data(300);
    Cipher cipher = Jca.cipher(Jca.GCM, Cipher.ENCRYPT_MODE, task.key(key), null);
    cipher.updateAAD(aad);
    byte[] encrypted = inPieces(task, cipher, plain);
    Cipher jdk = Jca.jdkCipher(Jca.GCM, Cipher.DECRYPT_MODE, key.software(), new GCMParameterSpec(128, cipher.getIV()));
    jdk.updateAAD(aad);
    Task.same("the JDK's plaintext", plain, jdk.doFinal(encrypted));

    jdk.init(Cipher.ENCRYPT_MODE, key.software(), new GCMParameterSpec(128, task.bytes(task.oneIn(2) ? 12 : 16)));
    jdk.updateAAD(aad);
    byte[] fromJdk = jdk.doFinal(plain);
    cipher.init(Cipher.DECRYPT_MODE, task.key(key), new GCMParameterSpec(128, jdk.getIV()));
    cipher.updateAAD(aad);
    Task.same("the plaintext", plain, inPieces(task, cipher, fromJdk));

    fromJdk[task.random().nextInt(fromJdk.length)] ^= 1;
    cipher.updateAAD(aad);
    Task.refused(AEADBadTagException.class, "tag", () -> cipher.doFinal(fromJdk));
  }

  private static void rsa(Task task, String name, OAEPParameterSpec oaep, int overhead) throws Exception {
    KeyStock.Pair pair = overhead == 0 ? task.stock().rsa.get(0) : task.pick(task.stock().rsa);
    byte[] plain = task.bytes(overhead == 0 ? 256 : task.random().nextInt(256 - overhead + 1));
    if (overhead == 0) {
      plain[0] = 0; // below the modulus
    }
    OAEPParameterSpec optional = task.oneIn(2) ? oaep : null;
    Cipher cipher = Jca.cipher(name, Cipher.ENCRYPT_MODE, task.publicKey(pair), optional);
    Cipher jdk = Jca.jdkCipher(
        oaep == null ? name : "RSA/ECB/OAEPPadding", Cipher.DECRYPT_MODE, pair.software().getPrivate(), oaep);
    Task.same("the JDK's plaintext", plain, jdk.doFinal(inPieces(task, cipher, plain)));
    jdk.init(Cipher.ENCRYPT_MODE, pair.software().getPublic(), oaep);
    cipher.init(Cipher.DECRYPT_MODE, task.privateKey(pair), optional);
    Task.same("the plaintext", plain, inPieces(task, cipher, jdk.doFinal(plain)));
  }

  /** Feeds data in random pieces, in one of the forms that JCA has. */
  static byte[] inPieces(Task task, Cipher cipher, byte[] data) throws Exception {
    ByteArrayOutputStream result = new ByteArrayOutputStream();
    int position = 0;
    while (position < data.length && !task.oneIn(3)) {
      int length = 1 + task.random().nextInt(data.length - position);
      if (task.oneIn(3)) {
        ByteBuffer output = ByteBuffer.allocate(cipher.getOutputSize(length) + 16);
        cipher.update(ByteBuffer.wrap(data, position, length), output);
        result.write(output.array(), 0, output.position());
      } else {
        byte[] output = cipher.update(data, position, length);
        result.writeBytes(output == null ? new byte[0] : output);
      }
      position += length;
    }

    int rest = data.length - position;
    if (task.oneIn(3)) {
      byte[] output = Arrays.copyOfRange(data, position, position + rest + Math.max(512, cipher.getOutputSize(rest)));
      int size = cipher.doFinal(output, 0, rest, output, 0);
      result.write(output, 0, size);
    } else {
      result.writeBytes(cipher.doFinal(data, position, rest));
    }
    return result.toByteArray();
  }
}
