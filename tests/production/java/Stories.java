import com.amazonaws.cloudhsm.jce.jni.AuthenticationStrategy;
import com.amazonaws.cloudhsm.jce.jni.UserType;
import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfFixedInputData;
import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfParameterSpec;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import com.amazonaws.cloudhsm.jce.provider.authentication.AuthenticationStrategyCallback;
import java.security.AlgorithmParameters;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Callable;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource.PSpecified;
import javax.crypto.spec.SecretKeySpec;

/** Does a step of test_stories.py for each line, swallows its exception, and answers with a line. */
public final class Stories {

  private static final Map<String, PublicKey> PEERS = new HashMap<>();

  private static CloudHsmProvider hsm;
  private static KeyStore keys;
  private static Cipher gcm;
  private static byte[] sealed;
  private static byte[] iv;
  private static Callable<?> kept;

  public static void main(String[] arguments) throws Exception {
    hsm = new CloudHsmProvider();
    java.security.Security.addProvider(hsm);
    keys = KeyStore.getInstance("CloudHSM", hsm);
    keys.load(null, null);
    gcm = Cipher.getInstance("AES/GCM/NoPadding", hsm);

    for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
      String line = lines.nextLine();
      if (line.startsWith("thread ")) {
        Thread other = new Thread(() -> answer(line.substring("thread ".length())));
        other.start();
        other.join();
      } else {
        answer(line);
      }
    }
  }

  private static void answer(String line) {
    try {
      run(line.split(" "));
      System.out.println("done");
    } catch (Exception e) {
      System.out.println("refused");
    }
  }

  private static void run(String[] step) throws Exception {
    switch (step[0]) {
      case "sign" -> {
        Signature signature = Signature.getInstance(step[2] + "withECDSA", hsm);
        signature.initSign((PrivateKey) keys.getKey(step[1], null));
        signature.update(step[3].getBytes());
        signature.sign();
      }
      case "wrap" -> {
        Cipher cipher = Cipher.getInstance("RSA/ECB/" + step[1] + "Padding", hsm);
        cipher.init(Cipher.WRAP_MODE, keys.getKey("rsa", null));
        cipher.wrap(keys.getKey(step[2], null));
      }
      case "secret" -> {
        KeyGenerator generator = KeyGenerator.getInstance("GenericSecret", hsm);
        generator.init(
            new KeyAttributesMapBuilder()
                .put(KeyAttribute.LABEL, step[1])
                .put(KeyAttribute.SIZE, 8 * Integer.parseInt(step[2]))
                .build());
        generator.generateKey();
      }
      case "find-or-create" -> {
        keys.getKey(step[1], null);
        KeyGenerator generator = KeyGenerator.getInstance("AES", hsm);
        var label = new KeyAttributesMapBuilder().put(KeyAttribute.LABEL, step[1]);
        generator.init(label.put(KeyAttribute.SIZE, 256).build());
        Cipher cipher = Cipher.getInstance("AES/ECB/NoPadding", hsm);
        cipher.init(Cipher.ENCRYPT_MODE, generator.generateKey());
        cipher.doFinal(new byte[16]);
      }
      case "persistent" -> {
        KeyGenerator generator = KeyGenerator.getInstance("AES", hsm);
        var label = new KeyAttributesMapBuilder().put(KeyAttribute.LABEL, step[1]);
        generator.init(label.put(KeyAttribute.SIZE, 256).put(KeyAttribute.TOKEN, true).build());
        generator.generateKey();
      }
      case "stored-late" -> {
        KeyGenerator generator = KeyGenerator.getInstance("AES", hsm);
        var label = new KeyAttributesMapBuilder().put(KeyAttribute.LABEL, step[1]);
        generator.init(label.put(KeyAttribute.SIZE, 256).build());
        keys.setKeyEntry(step[1], generator.generateKey(), null, null);
        generator.init(label.put(KeyAttribute.TOKEN, true).build());
        generator.generateKey();
        keys.store(java.io.OutputStream.nullOutputStream(), "password".toCharArray());
      }
      case "rsa" -> KeyPairGenerator.getInstance("RSA", hsm).initialize(Integer.parseInt(step[1]));
      case "destroy" -> ((SecretKey) keys.getKey(step[1], null)).destroy();
      default -> runOnlyInJava(step);
    }
  }

  private static void runOnlyInJava(String[] step) throws Exception {
    switch (step[0]) {
      case "cipher" -> Cipher.getInstance(step[1], hsm);
      case "any-provider" -> Mac.getInstance(step[1]).init(keys.getKey("one", null));
      case "curve" -> {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", hsm);
        generator.initialize(new ECGenParameterSpec(step[1]));
        generator.generateKeyPair();
      }
      case "gcm" -> {
        GCMParameterSpec tag = new GCMParameterSpec(Integer.parseInt(step[1]), new byte[12]);
        gcm.init(Cipher.ENCRYPT_MODE, keys.getKey("one", null), tag);
      }
      case "encrypt" -> gcm.doFinal(new byte[Integer.parseInt(step[1])]);
      case "short-buffer" -> gcm.doFinal(new byte[1], 0);
      case "open-oaep-of-the-jdk" -> {
        var pair = KeyPairGenerator.getInstance("RSA", hsm).generateKeyPair();
        Cipher sender = Cipher.getInstance("RSA/ECB/OAEPWithSHA-256AndMGF1Padding", "SunJCE");
        sender.init(Cipher.ENCRYPT_MODE, pair.getPublic());
        Cipher receiver = Cipher.getInstance(sender.getAlgorithm(), hsm);
        receiver.init(Cipher.DECRYPT_MODE, pair.getPrivate());
        receiver.doFinal(sender.doFinal(new byte[1]));
      }
      case "import" -> {
        var key = new SecretKeySpec(step[2].repeat(16).getBytes(), step[1]);
        keys.setKeyEntry(java.util.UUID.randomUUID().toString(), key, null, null);
      }
      case "iv" -> gcm.getIV();
      case "delete-entry" -> keys.deleteEntry("one");
      case "cbc" -> {
        Cipher cbc = Cipher.getInstance("AES/CBC/PKCS5Padding", hsm);
        cbc.init(Cipher.ENCRYPT_MODE, keys.getKey("two", null));
        cbc.doFinal(new byte[Integer.parseInt(step[1])]);
      }
      case "long-mac" -> {
        Mac mac = Mac.getInstance("AESCMAC", hsm);
        mac.init(keys.getKey("one", null));
        mac.doFinal(new byte[1 << 21]);
      }
      case "seal" -> {
        gcm.init(Cipher.ENCRYPT_MODE, keys.getKey("one", null));
        sealed = gcm.doFinal(new byte[1]);
        iv = gcm.getIV();
      }
      case "open" -> {
        GCMParameterSpec tag = new GCMParameterSpec(Integer.parseInt(step[1]), iv);
        gcm.init(Cipher.DECRYPT_MODE, keys.getKey("one", null), tag);
        gcm.doFinal(sealed);
      }
      case "unwrap-public" -> {
        Cipher cipher = Cipher.getInstance("AESWrap/ECB/NoPadding", hsm);
        cipher.init(Cipher.UNWRAP_MODE, keys.getKey("one", null));
        cipher.unwrap(new byte[40], "RSA", Cipher.PUBLIC_KEY);
      }
      case "keep" -> kept = initialised(step[1]);
      case "use-kept" -> kept.call();
      case "entry-of-bytes" -> keys.setKeyEntry(step[1], new byte[16], null);
      case "entry" -> keys.setKeyEntry(step[1], new SecretKeySpec(new byte[16], "AES"), null, null);
      case "login" -> login(UserType.valueOf(step[1]), step[2], step[3]);
      default -> runWithAttributes(step);
    }
  }

  private static void login(UserType type, String user, String password) throws Exception {
    var strategy = AuthenticationStrategy.createUsernamePasswordStrategy(type, user, password.toCharArray());
    hsm.login(null, asked -> ((AuthenticationStrategyCallback) asked[1]).setAuthenticationStrategy(strategy));
  }

  private static void runWithAttributes(String[] step) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    switch (step[0]) {
      case "import-secret" -> {
        attributes.put(KeyAttribute.KEY_TYPE, KeyType.valueOf(step[1]));
        attributes.put(KeyAttribute.VALUE, step[2].repeat(16).getBytes());
        SecretKeyFactory.getInstance("AES", hsm).generateSecret(attributes);
      }
      case "import-point" -> {
        AlgorithmParameters curve = AlgorithmParameters.getInstance("EC", "SunEC");
        curve.init(new ECGenParameterSpec(step[2]));
        attributes.put(KeyAttribute.KEY_TYPE, KeyType.valueOf(step[1]));
        attributes.put(KeyAttribute.EC_PARAMS, curve.getEncoded());
        attributes.put(KeyAttribute.EC_POINT, curve.getParameterSpec(ECParameterSpec.class).getGenerator());
        KeyFactory.getInstance("EC", hsm).generatePublic(attributes);
      }
      case "unwrap" -> {
        Cipher cipher = Cipher.getInstance("AESWrap/ECB/NoPadding", hsm);
        cipher.init(Cipher.WRAP_MODE, keys.getKey("stays", null));
        byte[] wrapped = cipher.wrap(keys.getKey(step[1], null));
        attributes.put(KeyAttribute.SIZE, Integer.parseInt(step[3]));
        cipher.init(Cipher.UNWRAP_MODE, keys.getKey("stays", null), attributes);
        cipher.unwrap(wrapped, step[2], Cipher.SECRET_KEY);
      }
      case "derive" -> {
        attributes.put(KeyAttribute.SIZE, Integer.parseInt(step[2]));
        var input = new AesCmacKdfFixedInputData(32, new byte[1], new byte[1]);
        var spec = new AesCmacKdfParameterSpec(attributes, input, (SecretKey) keys.getKey(step[1], null));
        SecretKeyFactory.getInstance("AES", hsm).generateSecret(spec);
      }
      case "agree" -> {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "SunEC");
        generator.initialize(384);
        attributes.put(KeyAttribute.SIZE, Integer.parseInt(step[2]));
        KeyAgreement agreement = KeyAgreement.getInstance("ECDHwithX963SHA384KDF", hsm);
        agreement.init(keys.getKey("p384", null), attributes);
        agreement.doPhase(PEERS.computeIfAbsent(step[1], name -> generator.generateKeyPair().getPublic()), true);
        agreement.generateSecret("AES");
      }
      case "search", "search-id" -> {
        attributes.put(step[0].equals("search") ? KeyAttribute.LABEL : KeyAttribute.ID, step[1]);
        attributes.put(KeyAttribute.SIZE, Integer.parseInt(step[2]));
        var store = KeyStoreWithAttributes.getInstance("CloudHSM", hsm);
        store.load(null, null);
        store.getKey(attributes);
      }
      default -> throw new AssertionError(step[0]);
    }
  }

  /** Initialises an object in a way that is a finding, and returns a use of it. */
  private static Callable<?> initialised(String finding) throws Exception {
    switch (finding) {
      case "ecdsa-p1363":
        Signature signature = Signature.getInstance("SHA384withECDSAinP1363Format", hsm);
        signature.initSign((PrivateKey) keys.getKey("p384", null));
        return signature::sign;
      case "software-key-in-init":
        Mac mac = Mac.getInstance("HmacSHA256", hsm);
        mac.init(new SecretKeySpec(new byte[32], "HmacSHA256"));
        return mac::doFinal;
      case "oaep-two-hashes":
        Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding", hsm);
        cipher.init(
            Cipher.WRAP_MODE,
            keys.getKey("rsa", null),
            new OAEPParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA1, PSpecified.DEFAULT));
        return () -> cipher.wrap(keys.getKey("one", null));
      default:
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", hsm);
        var size = new KeyAttributesMapBuilder().put(KeyAttribute.MODULUS_BITS, 2048).build();
        generator.initialize(new KeyPairAttributesMapBuilder().withPublic(size).build());
        return generator::generateKeyPair;
    }
  }
}
