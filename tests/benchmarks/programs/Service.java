import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.RSAKeyGenParameterSpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import java.util.Collections;
import java.util.Objects;
import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import javax.security.auth.Destroyable;
import javax.security.auth.callback.PasswordCallback;

/**
 * Reads lines of an operation, a size and seconds; prints the seconds that the operation takes
 * once. service.c has the same operations. Only what {@link #timed} runs counts.
 */
public final class Service {

  private interface Step {
    void run() throws Exception;
  }

  private static final String WRAP = "AESWrap/ECB/NoPadding";
  private static final String OAEP = "RSA/ECB/OAEPPadding";
  private static final int TAG_BITS = 128;

  private final CloudHsmProvider provider = new CloudHsmProvider();
  private final String pin;
  private DataInputStream rsaKeys;
  private Key master;
  private long measured;

  private Service(String pin) throws Exception {
    this.pin = pin;
    login();
  }

  public static void main(String[] arguments) throws Exception {
    Service service = new Service(System.getenv("PIN"));
    Scanner input = new Scanner(System.in);
    while (input.hasNext()) {
      double seconds =
          service.measure(input.next(), input.nextInt(), Double.parseDouble(input.next()));
      System.out.println("seconds " + seconds);
    }
  }

  private double measure(String operation, int size, double seconds) throws Exception {
    master = aesGenerator(false).generateKey();
    Step step = prepare(operation, size);

    long done = 0;
    measured = 0;
    long end = System.nanoTime() + (long) (seconds * 1e9);
    for (; done == 0 || System.nanoTime() - end < 0; done++) {
      step.run();
    }

    // That destroys the session keys.
    provider.logout();
    login();
    return measured / 1e9 / done;
  }

  private <T> T timed(Callable<T> work) throws Exception {
    measured -= System.nanoTime();
    T result = work.call();
    measured += System.nanoTime();
    return result;
  }

  private Step prepare(String operation, int size) throws Exception {
    byte[] data = new byte[size];
    return switch (operation) {
      case "envelope" -> envelope(data);
      case "generate-aes" -> making(aesGenerator(false)::generateKey);
      case "generate-p256" -> makingPairs(p256Generator(false));
      case "generate-rsa" -> makingPairs(rsaGenerator());
      case "generate-persistent-aes" -> making(aesGenerator(true)::generateKey);
      case "generate-persistent-p256" -> makingPairs(p256Generator(true));
      case "destroy" -> destroying(aesGenerator(false));
      case "destroy-persistent" -> destroying(aesGenerator(true));
      case "wrap" -> wrapping();
      case "unwrap" -> unwrapping();
      case "ecdh" -> deriving();
      case "import-aes" -> importingAes();
      case "import-rsa" -> importingRsa();
      case "find" -> finding(size);
      case "list" -> () -> require(timed(() -> Collections.list(keys().aliases())).size() > size);
      case "attribute" -> readingAttribute();
      case "login" -> this::loginAgain;
      case "random" -> random(data);
      case "sign-p256" -> signing(data);
      case "verify-p256" -> verifying(p256Generator(false), "SHA256withECDSA", data);
      case "verify-rsa" -> verifying(rsaGenerator(), "SHA256withRSA", data);
      case "decrypt-oaep" -> decryptingOaep(data);
      case "encrypt-cbc" -> encrypting("AES/CBC/PKCS5Padding", data);
      case "encrypt-ctr" -> encrypting("AES/CTR/NoPadding", data);
      default -> throw new IllegalArgumentException("There is no operation " + operation + ".");
    };
  }

  private static void require(boolean condition) {
    if (!condition) {
      throw new IllegalStateException("The result is wrong.");
    }
  }

  private Void login() throws Exception {
    provider.login(null, all -> ((PasswordCallback) all[0]).setPassword(pin.toCharArray()));
    return null;
  }

  private void loginAgain() throws Exception {
    provider.logout();
    timed(this::login);
  }

  private static Void destroy(Key key) throws Exception {
    ((Destroyable) key).destroy();
    return null;
  }

  private static KeyAttributesMapBuilder attributes(boolean isToken) throws Exception {
    return new KeyAttributesMapBuilder()
        .put(KeyAttribute.LABEL, "made")
        .put(KeyAttribute.TOKEN, isToken);
  }

  private KeyGenerator aesGenerator(boolean isToken) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("AES", provider);
    generator.init(attributes(isToken).put(KeyAttribute.SIZE, 256).build());
    return generator;
  }

  private KeyPairGenerator p256Generator(boolean isToken) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", provider);
    generator.initialize(
        new KeyPairAttributesMapBuilder()
            .withPublic(
                attributes(isToken).put(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256).build())
            .withPrivate(attributes(isToken).put(KeyAttribute.DERIVE, true).build())
            .build());
    return generator;
  }

  private KeyPairGenerator rsaGenerator() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", provider);
    generator.initialize(new RSAKeyGenParameterSpec(2048, RSAKeyGenParameterSpec.F4));
    return generator;
  }

  private Step making(Callable<? extends Key> make) {
    return () -> destroy(timed(make));
  }

  private Step makingPairs(KeyPairGenerator generator) {
    return () -> {
      KeyPair pair = timed(generator::generateKeyPair);
      destroy(pair.getPublic());
      destroy(pair.getPrivate());
    };
  }

  private Step destroying(KeyGenerator generator) {
    return () -> {
      Key key = generator.generateKey();
      timed(() -> destroy(key));
    };
  }

  private byte[] wrap(Cipher cipher, Key key) throws Exception {
    cipher.init(Cipher.WRAP_MODE, master);
    return cipher.wrap(key);
  }

  private Key unwrap(Cipher cipher, byte[] wrapped) throws Exception {
    cipher.init(Cipher.UNWRAP_MODE, master);
    return cipher.unwrap(wrapped, "AES", Cipher.SECRET_KEY);
  }

  private Step wrapping() throws Exception {
    Cipher cipher = Cipher.getInstance(WRAP, provider);
    KeyGenerator generator = aesGenerator(false);
    return () -> {
      Key key = generator.generateKey();
      timed(() -> wrap(cipher, key));
      destroy(key);
    };
  }

  private Step unwrapping() throws Exception {
    Cipher cipher = Cipher.getInstance(WRAP, provider);
    byte[] wrapped = wrap(cipher, aesGenerator(false).generateKey());
    return making(() -> unwrap(cipher, wrapped));
  }

  private Step envelope(byte[] data) throws Exception {
    KeyGenerator generator = aesGenerator(false);
    Cipher wrapper = Cipher.getInstance(WRAP, provider);
    Cipher gcm = Cipher.getInstance("AES/GCM/NoPadding", provider);
    Callable<byte[]> sealAndOpen =
        () -> {
          Key key = generator.generateKey();
          gcm.init(Cipher.ENCRYPT_MODE, key);
          byte[] record = gcm.doFinal(data);
          byte[] iv = gcm.getIV();
          byte[] wrapped = wrap(wrapper, key);
          destroy(key);

          key = unwrap(wrapper, wrapped);
          gcm.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, iv));
          byte[] opened = gcm.doFinal(record);
          destroy(key);
          return opened;
        };
    return () -> require(timed(sealAndOpen).length == data.length);
  }

  /** The other side's key is in software, as it is when it comes with a message. */
  private Step deriving() throws Exception {
    Key own = p256Generator(false).generateKeyPair().getPrivate();
    KeyPairGenerator software = KeyPairGenerator.getInstance("EC", "SunEC");
    software.initialize(256);
    Key other = software.generateKeyPair().getPublic();

    KeyAgreement agreement = KeyAgreement.getInstance("ECDHwithX963SHA256KDF", provider);
    KeyAttributesMap attributes = attributes(false).put(KeyAttribute.SIZE, 256).build();
    return making(
        () -> {
          agreement.init(own, new EcdhWithX963KdfParamSpec(new byte[0], attributes));
          agreement.doPhase(other, true);
          return agreement.generateSecret("AES");
        });
  }

  private Step importingAes() throws Exception {
    SecretKeyFactory factory = SecretKeyFactory.getInstance("AES", provider);
    return making(() -> factory.generateSecret(new SecretKeySpec(new byte[32], "AES")));
  }

  private Step importingRsa() throws Exception {
    KeyFactory factory = KeyFactory.getInstance("RSA", provider);
    return () -> {
      RSAPrivateCrtKeySpec spec = nextRsaKey();
      destroy(timed(() -> factory.generatePrivate(spec)));
    };
  }

  /** service.c describes the file. */
  private RSAPrivateCrtKeySpec nextRsaKey() throws IOException {
    if (rsaKeys == null || rsaKeys.available() == 0) {
      byte[] file = Files.readAllBytes(Path.of("rsa-keys"));
      rsaKeys = new DataInputStream(new ByteArrayInputStream(file));
    }
    return new RSAPrivateCrtKeySpec(
        number(), number(), number(), number(), number(), number(), number(), number());
  }

  private BigInteger number() throws IOException {
    return new BigInteger(1, rsaKeys.readNBytes(rsaKeys.readUnsignedShort()));
  }

  private KeyStore keys() throws Exception {
    KeyStore store = KeyStore.getInstance("CloudHSM", provider);
    store.load(null, null);
    return store;
  }

  /** The keys exist, with the labels key-0, key-1 and so on. */
  private Step finding(int count) throws Exception {
    KeyStore store = keys();
    return () -> {
      String label = "key-" + ThreadLocalRandom.current().nextInt(count);
      Objects.requireNonNull(timed(() -> store.getKey(label, null)));
    };
  }

  private Step readingAttribute() throws Exception {
    RSAPublicKey key = (RSAPublicKey) rsaGenerator().generateKeyPair().getPublic();
    return () -> timed(key::getModulus);
  }

  private Step random(byte[] data) throws Exception {
    SecureRandom random = SecureRandom.getInstance("AES-CTR-DRBG", provider);
    return () ->
        timed(
            () -> {
              random.nextBytes(data);
              return data;
            });
  }

  private Step signing(byte[] data) throws Exception {
    Signature signature = Signature.getInstance("SHA256withECDSA", provider);
    signature.initSign(p256Generator(false).generateKeyPair().getPrivate());
    return () -> timed(() -> sign(signature, data));
  }

  private static byte[] sign(Signature signature, byte[] data) throws Exception {
    signature.update(data);
    return signature.sign();
  }

  private Step verifying(KeyPairGenerator generator, String algorithm, byte[] data)
      throws Exception {
    KeyPair pair = generator.generateKeyPair();
    Signature signature = Signature.getInstance(algorithm, provider);
    signature.initSign(pair.getPrivate());
    byte[] signed = sign(signature, data);

    signature.initVerify(pair.getPublic());
    return () ->
        require(
            timed(
                () -> {
                  signature.update(data);
                  return signature.verify(signed);
                }));
  }

  private Step decryptingOaep(byte[] data) throws Exception {
    KeyPair pair = rsaGenerator().generateKeyPair();
    Cipher cipher = Cipher.getInstance(OAEP, provider);
    cipher.init(Cipher.ENCRYPT_MODE, pair.getPublic());
    byte[] ciphertext = cipher.doFinal(data);

    cipher.init(Cipher.DECRYPT_MODE, pair.getPrivate());
    return () -> timed(() -> cipher.doFinal(ciphertext));
  }

  private Step encrypting(String transformation, byte[] data) throws Exception {
    Cipher cipher = Cipher.getInstance(transformation, provider);
    return () ->
        timed(
            () -> {
              cipher.init(Cipher.ENCRYPT_MODE, master, new IvParameterSpec(new byte[16]));
              return cipher.doFinal(data);
            });
  }
}
