import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.testing.TemporaryHsm;
import java.io.OutputStream;
import java.security.AuthProvider;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Signature;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import javax.crypto.Cipher;
import javax.crypto.CipherOutputStream;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.security.auth.callback.PasswordCallback;

/** Runs the programs that the arguments name, each with an HSM of its own, and prints their reports. */
public final class Habits {

  private static final int REQUESTS = 25;
  private static final int KEYS = 60;

  private final TemporaryHsm hsm;
  private final Provider provider;
  private final SecretKey key;

  private Habits(TemporaryHsm hsm) throws Exception {
    this.hsm = hsm;
    provider = hsm.provider();
    key = newKey("data", true);
  }

  public static void main(String[] names) throws Exception {
    for (String name : names) {
      try (TemporaryHsm hsm = new TemporaryHsm("--fail-on", "never")) {
        Habits.class.getDeclaredMethod(name).invoke(new Habits(hsm));
        System.out.println("=== " + name + "\n" + hsm.report());
      }
    }
  }

  void searchesEachTime() throws Exception {
    KeyStore keys = keys(provider);
    for (int request = 0; request < REQUESTS; request++) {
      use(keys.getKey("data", null));
    }
  }

  void searchesByAttributesEachTime() throws Exception {
    KeyAttributesMap wanted = new KeyAttributesMap();
    wanted.put(KeyAttribute.LABEL, "data");
    for (int request = 0; request < REQUESTS; request++) {
      KeyStoreWithAttributes keys = KeyStoreWithAttributes.getInstance("CloudHSM");
      keys.load(null, null);
      use(keys.getKey(wanted));
    }
  }

  void asksWhetherTheKeyExistsEachTime() throws Exception {
    KeyStore keys = keys(provider);
    for (int request = 0; request < REQUESTS && keys.containsAlias("data"); request++) {
      use(key);
    }
  }

  void searchesInVainEachTime() throws Exception {
    for (int request = 0; request < REQUESTS && keys(provider).getKey("next", null) == null; request++) {
      use(key);
    }
  }

  void searchesEachKeyOnce() throws Exception {
    for (int number = 0; number < REQUESTS; number++) {
      SecretKey made = newKey("next", false);
      use(keys(provider).getKey("next", null));
      made.destroy();
    }
  }

  void searchesWhenItsCacheExpires() throws Exception {
    for (int round = 0; round < REQUESTS; round++) {
      Key cached = keys(provider).getKey("data", null);
      for (int request = 0; request < 12; request++) {
        use(cached);
      }
    }
  }

  void readsThePublicKeyEachTime() throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("EC", provider).generateKeyPair();
    for (int request = 0; request < REQUESTS; request++) {
      pair.getPublic().getEncoded();
      use(key);
    }
  }

  void letsTheJdkReadThePublicKey() throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("EC", provider).generateKeyPair();
    for (int request = 0; request < REQUESTS; request++) {
      Signature.getInstance("SHA256withECDSA", "SunEC").initVerify(pair.getPublic());
      use(key);
    }
  }

  void connectsEachTime() throws Exception {
    for (int request = 0; request < REQUESTS; request++) {
      KeyGenerator.getInstance("AES", new CloudHsmProvider()).generateKey().destroy();
    }
  }

  void logsInEachTime() throws Exception {
    System.clearProperty("HSM_USER");
    System.clearProperty("HSM_PASSWORD");
    AuthProvider own = new CloudHsmProvider();
    char[] pin = (hsm.user() + ":" + hsm.password()).toCharArray();
    for (int request = 0; request < REQUESTS; request++) {
      own.login(null, callbacks -> {
        for (var callback : callbacks) {
          if (callback instanceof PasswordCallback password) {
            password.setPassword(pin);
          }
        }
      });
      KeyGenerator.getInstance("AES", own).generateKey();
      own.logout();
    }
  }

  void keepsSessionKeys() throws Exception {
    for (int request = 0; request < KEYS; request++) {
      use(newKey("", false));
    }
  }

  void keepsPublicKeys() throws Exception {
    for (int request = 0; request < KEYS; request++) {
      KeyPairGenerator.getInstance("EC", provider).generateKeyPair().getPrivate().destroy();
    }
  }

  void destroysSessionKeysAtTheEnd() throws Exception {
    List<SecretKey> batch = new ArrayList<>();
    for (int request = 0; request < KEYS; request++) {
      batch.add(newKey("", false));
    }
    for (SecretKey each : batch) {
      each.destroy();
    }
  }

  void keepsItsOwnIv() throws Exception {
    gcm(new GCMParameterSpec(128, new byte[12])).doFinal();
  }

  void keepsItsOwnIvInOnePlace() throws Exception {
    for (int request = 0; request < 300; request++) {
      readsTheIvBack();
    }
    keepsItsOwnIv();
  }

  void readsTheIvTooEarly() throws Exception {
    Cipher cipher = gcm(null);
    cipher.getIV();
    cipher.doFinal();
  }

  void readsTheIvBack() throws Exception {
    Cipher cipher = gcm(new GCMParameterSpec(128, new byte[12]));
    cipher.doFinal();
    cipher.getIV();
    cipher.doFinal();
    cipher.getParameters();
  }

  void sharesASignature() throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("EC", provider).generateKeyPair();
    Signature signature = Signature.getInstance("SHA256withECDSA", provider);
    signature.initSign(pair.getPrivate());
    inNewThread(signature::sign);
    inNewThread(signature::sign);
  }

  void sharesACipher() throws Exception {
    Cipher cipher = gcm(null);
    cipher.doFinal();
    cipher.getIV();
    inNewThread(cipher::doFinal);
    cipher.getIV();
  }

  void handsACipherOver() throws Exception {
    Cipher cipher = gcm(null);
    inNewThread(cipher::doFinal);
    cipher.getIV();
  }

  void streamsTooMuch() throws Exception {
    stream(16_001);
  }

  void streamsHalfABlock() throws Exception {
    Cipher cipher = Cipher.getInstance("AES/ECB/NoPadding", provider);
    cipher.init(Cipher.ENCRYPT_MODE, key);
    try (OutputStream out = new CipherOutputStream(OutputStream.nullOutputStream(), cipher)) {
      out.write(new byte[40]);
    }
  }

  void streamsWhatFits() throws Exception {
    stream(16_000);
  }

  void hearsOfTooMuch() throws Exception {
    try {
      gcm(null).doFinal(new byte[16_001]);
      throw new AssertionError("AES-GCM took too much");
    } catch (IllegalBlockSizeException expected) {
      use(key);
    }
  }

  private void stream(int length) throws Exception {
    Cipher cipher = gcm(null);
    try (OutputStream out = new CipherOutputStream(OutputStream.nullOutputStream(), cipher)) {
      out.write(new byte[length]);
    }
    cipher.getIV();
  }

  private static void inNewThread(Callable<byte[]> work) throws Exception {
    FutureTask<byte[]> task = new FutureTask<>(work);
    new Thread(task).start();
    task.get();
  }

  private Cipher gcm(GCMParameterSpec parameters) throws Exception {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", provider);
    cipher.init(Cipher.ENCRYPT_MODE, key, parameters);
    return cipher;
  }

  private SecretKey newKey(String label, boolean isToken) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.SIZE, 256);
    attributes.put(KeyAttribute.LABEL, label);
    attributes.put(KeyAttribute.TOKEN, isToken);
    KeyGenerator generator = KeyGenerator.getInstance("AES", provider);
    generator.init(attributes);
    return generator.generateKey();
  }

  private static KeyStore keys(Provider provider) throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
    keys.load(null, null);
    return keys;
  }

  private void use(Key secret) throws Exception {
    Mac mac = Mac.getInstance("AESCMAC", provider);
    mac.init(secret);
    mac.doFinal(new byte[1]);
  }
}
