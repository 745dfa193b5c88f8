package io.hsmbridge.locate;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** Makes the last use of a provider's objects while the garbage collector runs. */
public final class Fleeting {

  private static final SecretKey KEY = new SecretKeySpec(new byte[32], "AES");

  public static void main(String[] arguments) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "SunEC");
    generator.initialize(256);
    PublicKey key = generator.generateKeyPair().getPublic();
    Thread collector = new Thread(Fleeting::collect);
    collector.setDaemon(true);
    collector.start();
    show("getEncoded", () -> KeyGenerator.getInstance("AES", new CloudHsmProvider()).generateKey().getEncoded().length);
    show("verify", () -> verifier(key).verify(new byte[] {0x30, 6, 2, 1, 1, 2, 1, 1}));
    show("initialize", () -> initialize(KeyPairGenerator.getInstance("RSA", new CloudHsmProvider())));
    show("size", () -> keys().size());
    show("containsAlias", () -> keys().containsAlias("none"));
    show("setKeyEntry", () -> set(keys()));
    show("nextBytes", () -> fill(SecureRandom.getInstance("AES-CTR-DRBG", new CloudHsmProvider())));
    show("init", () -> init(Cipher.getInstance("AES/CBC/PKCS5Padding", new CloudHsmProvider())));
  }

  private static void show(String name, Callable<Object> use) {
    String result;
    try {
      result = String.valueOf(use.call());
    } catch (Exception e) {
      result = e.toString();
    }
    System.out.println(name + ": " + result);
  }

  private static Signature verifier(PublicKey key) throws Exception {
    Signature signature = Signature.getInstance("SHA256withECDSA", new CloudHsmProvider());
    signature.initVerify(key);
    return signature;
  }

  private static boolean initialize(KeyPairGenerator generator) {
    generator.initialize(2048);
    return true;
  }

  private static KeyStore keys() throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM", new CloudHsmProvider());
    keys.load(null, null);
    return keys;
  }

  private static boolean set(KeyStore keys) throws Exception {
    keys.setKeyEntry("new", KEY, null, null);
    return true;
  }

  private static boolean fill(SecureRandom random) {
    random.nextBytes(new byte[9]);
    return true;
  }

  private static boolean init(Cipher cipher) throws Exception {
    cipher.init(Cipher.ENCRYPT_MODE, KEY);
    return true;
  }

  private static void collect() {
    while (true) {
      System.gc();
      LockSupport.parkNanos(20_000_000);
    }
  }
}
