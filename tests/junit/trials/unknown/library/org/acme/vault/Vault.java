package org.acme.vault;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.spec.RSAPrivateKeySpec;
import java.util.concurrent.FutureTask;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.security.auth.DestroyFailedException;
import javax.security.auth.Destroyable;
import org.acme.codec.Codec;

/** A library of which hsmbridge knows nothing. Like real ones, it hides why it fails. */
public final class Vault {
  private Vault() {}

  public static String publish(Key key) {
    return Codec.encode(key);
  }

  public static String publishByReflection(Key key) throws ReflectiveOperationException {
    return (String) Codec.class.getMethod("encode", Key.class).invoke(null, key);
  }

  public static String publishInBackground(Key key) {
    return inBackground(new FutureTask<>(() -> Codec.encode(key)));
  }

  /** Returns null if the key has no bytes. */
  public static String tryToPublish(Key key) {
    return key.getEncoded() == null ? null : Codec.encode(key);
  }

  public static void convert(PrivateKey key) throws GeneralSecurityException {
    KeyFactory.getInstance("RSA", "SunRsaSign").getKeySpec(key, RSAPrivateKeySpec.class);
  }

  /** Asks for the block size first, which makes the JDK choose a provider without the key. */
  public static byte[] seal(Key key) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/CBC/PKCS5Padding");
    cipher.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(new byte[cipher.getBlockSize()]));
    return cipher.doFinal(new byte[1]);
  }

  public static byte[] sealQuietly(Key key) {
    try {
      Cipher cipher = Cipher.getInstance("AES/CBC/PKCS5Padding", "CloudHSM");
      cipher.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(new byte[16]));
      return cipher.doFinal(new byte[1]);
    } catch (GeneralSecurityException | RuntimeException e) {
      throw new IllegalStateException("The vault is closed");
    }
  }

  /** A key in software, as the library's own class has it. */
  public interface Numbers {
    BigInteger secret();
  }

  public static BigInteger secretOf(Key key) {
    try {
      return ((Numbers) key).secret();
    } catch (ClassCastException e) {
      throw new IllegalStateException("The wallet is damaged", e);
    }
  }

  public static void wipe(Destroyable key) throws DestroyFailedException {
    key.destroy();
  }

  public static void run(AutoCloseable step) throws Exception {
    step.close();
  }

  /** Asks for the bytes at each step, and fails in the end. */
  public static void insist(Key key) {
    for (int i = 0; i < 12; i++) {
      tryToPublish(key);
    }
    publish(key);
  }

  /** Returns the IV that it has chosen, and the encrypted data key. */
  public static byte[][] protect(Key master) throws GeneralSecurityException {
    byte[] iv = SecureRandom.getSeed(12);
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    cipher.init(Cipher.ENCRYPT_MODE, master, new GCMParameterSpec(128, iv));
    return new byte[][] {iv, cipher.doFinal(new byte[32])};
  }

  /** Calls any data key AES, also that of AES-CBC with HMAC-SHA512, which has 64 bytes. */
  public static Key recover(Key key, byte[] encrypted) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding");
    cipher.init(Cipher.UNWRAP_MODE, key);
    return cipher.unwrap(encrypted, "AES", Cipher.SECRET_KEY);
  }

  public static Object entryInBackground(KeyStore keys, String alias) {
    return inBackground(new FutureTask<>(() -> keys.getEntry(alias, new KeyStore.PasswordProtection(null))));
  }

  public static Key keyInBackground(String alias) {
    return inBackground(
        new FutureTask<>(
            () -> {
              KeyStore keys = KeyStore.getInstance("CloudHSM");
              keys.load(null, null);
              return keys.getKey(alias, null);
            }));
  }

  private static <T> T inBackground(FutureTask<T> task) {
    new Thread(task).start();
    try {
      return task.get();
    } catch (Exception e) {
      throw new IllegalStateException("The worker has failed");
    }
  }
}
