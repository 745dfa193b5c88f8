import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.Key;
import java.security.spec.AlgorithmParameterSpec;
import java.util.List;
import java.util.Set;
import javax.crypto.AEADBadTagException;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;

/** Plaintexts, ciphertexts, IVs, additional data, encoded parameters and software keys of every transformation. */
final class CipherTargets extends Targets {

  private static final Set<Class<?>> DATA = Set.of(IllegalBlockSizeException.class, BadPaddingException.class);
  private static final Set<Class<?>> SEALED = Set.of(IllegalBlockSizeException.class, AEADBadTagException.class);
  private static final Set<Class<?>> PARAMETERS = Set.of(InvalidAlgorithmParameterException.class);

  CipherTargets(KeyStock stock) throws Exception {
    super(stock);
    for (String name : Jca.BLOCK_CIPHERS) {
      addBlockCipher(name);
    }
    addGcm();

    addRsa("RSA/ECB/NoPadding", 255, Kind.PLAIN);
    addRsa("RSA/ECB/PKCS1Padding", 60, Kind.PLAIN);
    for (String padding : Jca.OAEP_HASHES.keySet()) {
      addRsa("RSA" + padding, 60, Kind.AUTHENTICATED);
    }
    addOaepLabel();

    for (String name : List.of("AES/CTR/NoPadding", Jca.GCM, "DESede/ECB/PKCS5Padding")) {
      IvParameterSpec iv = name.contains("CTR") ? new IvParameterSpec(new byte[16]) : null;
      add("secret key given to " + name, bytes(24), KEY,
          input -> encrypt(name, secret(input, name.split("/")[0]), iv, new byte[16]));
    }
    for (String name : List.of("RSA/ECB/NoPadding", "RSA/ECB/PKCS1Padding", "RSA/ECB/OAEPPadding")) {
      add("public key given to " + name, rsa.software().getPublic().getEncoded(), KEY,
          input -> Jca.cipher(name, Cipher.ENCRYPT_MODE, new Public("RSA", input), null));
      add("private key given to " + name, rsa.software().getPrivate().getEncoded(), KEY,
          input -> Jca.cipher(name, Cipher.DECRYPT_MODE, new Private("RSA", input), null));
    }
  }

  private void addBlockCipher(String name) throws Exception {
    SecretKey key = name.startsWith("AES") ? aes : desede;
    int size = key == aes ? 16 : 8;
    IvParameterSpec iv = name.contains("ECB") ? null : new IvParameterSpec(bytes(size));
    byte[] plain = bytes(4 * size);
    add("plaintext of " + name, List.of(plain, new byte[size]), DATA, input -> encrypt(name, key, iv, input));
    add("ciphertext of " + name, encrypt(name, key, iv, plain), DATA, input -> decrypts(name, key, iv, input));
    if (iv != null) {
      add("IV of " + name, iv.getIV(), PARAMETERS, input -> encrypt(name, key, new IvParameterSpec(input), plain));
      addEncodedParameters(name, key, key.getAlgorithm(), iv);
    }
  }

  private void addGcm() throws Exception {
    byte[] aad = bytes(20);
    Cipher cipher = Jca.cipher(Jca.GCM, Cipher.ENCRYPT_MODE, aes, null);
    cipher.updateAAD(aad);
    byte[] encrypted = cipher.doFinal(bytes(50));
    byte[] iv = cipher.getIV();
    add("plaintext of GCM", List.of(bytes(50), new byte[16_000]), SEALED, input -> encrypt(Jca.GCM, aes, null, input));
    addAuthenticated("ciphertext of GCM", encrypted, SEALED, input -> opens(iv, aad, input));
    addAuthenticated("additional data of GCM", aad, SEALED, input -> opens(iv, input, encrypted));
    addAuthenticated("IV of GCM", iv, Set.of(AEADBadTagException.class, InvalidAlgorithmParameterException.class),
        input -> opens(input, aad, encrypted));
    addEncodedParameters(Jca.GCM, aes, "GCM", new GCMParameterSpec(128, iv));
  }

  private boolean opens(byte[] iv, byte[] aad, byte[] encrypted) throws Exception {
    Cipher cipher = Jca.cipher(Jca.GCM, Cipher.DECRYPT_MODE, aes, new GCMParameterSpec(128, iv));
    cipher.updateAAD(aad);
    return cipher.doFinal(encrypted) != null;
  }

  private void addRsa(String name, int length, Kind kind) throws Exception {
    add("plaintext of " + name, bytes(length), DATA, input -> encrypt(name, rsa.own().getPublic(), null, input));
    add("ciphertext of " + name, kind, List.of(encrypt(name, rsa.own().getPublic(), null, bytes(length))), DATA,
        input -> decrypts(name, rsa.own().getPrivate(), null, input));
  }

  private void addOaepLabel() throws Exception {
    String name = "RSA/ECB/OAEPPadding";
    byte[] encrypted = encrypt(name, rsa.own().getPublic(), Jca.oaep("SHA-256", bytes(10)), bytes(20));
    addAuthenticated("label of " + name, bytes(10),
        Set.of(BadPaddingException.class, InvalidAlgorithmParameterException.class),
        input -> decrypts(name, rsa.own().getPrivate(), Jca.oaep("SHA-256", input), encrypted));
    addEncodedParameters(name, rsa.own().getPublic(), "OAEP", Jca.oaep("SHA-256", bytes(10)));
  }

  /** The JDK parses the changed encoding; the provider sees only those that the JDK accepts. */
  private void addEncodedParameters(String name, Key key, String algorithm, AlgorithmParameterSpec spec)
      throws Exception {
    AlgorithmParameters valid = AlgorithmParameters.getInstance(algorithm, "SunJCE");
    valid.init(spec);
    add("encoded parameters of " + name, valid.getEncoded(), PARAMETERS, input -> {
      AlgorithmParameters parsed = AlgorithmParameters.getInstance(algorithm, "SunJCE");
      try {
        parsed.init(input);
      } catch (IOException | RuntimeException e) {
        return null;
      }
      Cipher.getInstance(name, Jca.HSM).init(Cipher.ENCRYPT_MODE, key, parsed);
      return null;
    });
  }

  private static byte[] encrypt(String name, Key key, AlgorithmParameterSpec spec, byte[] data) throws Exception {
    return Jca.cipher(name, Cipher.ENCRYPT_MODE, key, spec).doFinal(data);
  }

  private static boolean decrypts(String name, Key key, AlgorithmParameterSpec spec, byte[] data) throws Exception {
    return Jca.cipher(name, Cipher.DECRYPT_MODE, key, spec).doFinal(data) != null;
  }
}
