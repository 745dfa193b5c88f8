import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.security.interfaces.RSAKey;
import java.security.spec.AlgorithmParameterSpec;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.CipherSpi;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Gives WSS4J's DOM code the bytes of a message's key: where WSS4J unwraps that key, the HSM
 * decrypts it. The {@code Crypto} still signs and checks trust as before, and code that does not
 * name this provider still unwraps its keys into the HSM.
 *
 * <pre>
 * Security.addProvider(new ContentKeyProvider(cloudHsmProvider));
 * crypto.setCryptoProvider(ContentKeyProvider.NAME);
 * </pre>
 *
 * <p><b>Symptom:</b> Decryption fails with {@code Tag mismatch}.
 *
 * <p><b>Reason:</b> WSS4J unwraps the message's key, and needs its bytes. A key in the HSM has
 * none, so WSS4J silently uses a random key.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>It takes only RSA keys. The message's key is in the JVM's memory, as it is with a private
 *       key in software.
 *   <li>It refuses each message if CloudHSM is the first provider of AES or Triple DES.
 *   <li>Oracle's JDK takes ciphers only from signed providers, so this needs an OpenJDK build.
 *   <li>AWS may refuse OAEP with a label or with two different hashes, such as {@code
 *       rsa-oaep-mgf1p} with SHA-256. Ask your senders for {@code rsa-oaep} with {@code
 *       mgf1sha256}.
 *   <li>WSS4J still refuses RSA 1.5 unless you allow it. If you do, the message's key must have 16,
 *       24 or 32 bytes, and the cluster must not be in FIPS mode.
 *   <li>To the sender, a wrong padding and a failure of the HSM both look like damaged content. The
 *       failure is logged as a warning with {@code System.Logger}, once a minute for each padding.
 *       AWS does not document what it throws for a wrong padding. If that is an unchecked
 *       exception, it counts as a failure.
 *   <li>It does not choose the private key. With CloudHSM's keystore, {@code Merlin} decrypts with
 *       each key that has a certificate in the keystore file, whatever its password. The remedy
 *       {@code OneKeyMerlin} uses only the keys that you name.
 * </ul>
 */
public final class ContentKeyProvider extends Provider {
  /** The value for {@code setCryptoProvider}, or for Merlin's property {@code cert.provider}. */
  public static final String NAME = "ContentKeys";

  private static final long serialVersionUID = 1;
  private static final String PKCS1 = "RSA/ECB/PKCS1Padding";
  private static final Set<Integer> AES_KEY_BYTES = Set.of(16, 24, 32);
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final System.Logger LOG = System.getLogger(ContentKeyProvider.class.getName());
  private static final boolean WSS4J_MAKES_RANDOM_KEYS = wss4jMakesRandomKeys();

  /** Creates a provider that decrypts with {@code hsm}. */
  public ContentKeyProvider(Provider hsm) {
    super(NAME, "1", "Unwraps keys by decrypting them in the HSM");
    offerCipher("RSA/ECB/OAEPPadding", hsm);
    // WSS4J asks for this name once anything in the JVM has used Santuario's streaming code.
    offerCipher("RSA/ECB/OAEPWithSHA1AndMGF1Padding", hsm);
    // WSS4J asks for this one only if the application has allowed RSA 1.5.
    offerCipher(PKCS1, hsm);

    // Merlin also reads and validates certificates with the provider that it is given.
    forward("CertificateFactory", "X.509");
    forward("CertPathValidator", "PKIX");
  }

  private void offerCipher(String transformation, Provider hsm) {
    // Each padding has its own, so that RSA 1.5 in FIPS mode cannot hide an outage.
    var warning = new Warning(transformation);
    putService(
        new Service(this, "Cipher", transformation, Unwrapper.class.getName(), null, null) {
          @Override
          public Object newInstance(Object parameter) {
            return new Unwrapper(transformation, hsm, warning);
          }

          /** Code that names no provider must still unwrap its keys into the HSM. */
          @Override
          public boolean supportsParameter(Object key) {
            return false;
          }
        });
  }

  private void forward(String type, String algorithm) {
    Service usual = Security.getProviders(type + "." + algorithm)[0].getService(type, algorithm);
    putService(
        new Service(this, type, algorithm, usual.getClassName(), null, null) {
          @Override
          public Object newInstance(Object parameter) throws NoSuchAlgorithmException {
            return usual.newInstance(parameter);
          }
        });
  }

  /**
   * Since 4.0.2, WSS4J's own random key is safe, and has the length that the content needs. Before,
   * it made one for Triple DES in the HSM, left it there, and failed in another way.
   */
  private static boolean wss4jMakesRandomKeys() {
    try {
      Class.forName("org.apache.wss4j.dom.processor.EncryptedKeyProcessor")
          .getDeclaredMethod("getRandomKey", String.class);
      return true;
    } catch (ReflectiveOperationException older) {
      return false;
    }
  }

  /** Logs failures of the HSM, but so seldom that no sender can flood the log. */
  private static final class Warning {
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final String transformation;
    private long next = System.nanoTime();

    Warning(String transformation) {
      this.transformation = transformation;
    }

    synchronized void log(RuntimeException failure) {
      long now = System.nanoTime();
      if (now - next >= 0) {
        next = now + PAUSE_NANOS;
        LOG.log(
            System.Logger.Level.WARNING,
            "The HSM failed to decrypt a message's key with "
                + transformation
                + ". For a minute, further failures are not logged.",
            failure);
      }
    }
  }

  private static final class Unwrapper extends CipherSpi {
    private final String transformation;
    private final Provider hsm;
    private final Warning warning;
    private Cipher rsa;
    private Key privateKey;

    Unwrapper(String transformation, Provider hsm, Warning warning) {
      this.transformation = transformation;
      this.hsm = hsm;
      this.warning = warning;
    }

    @Override
    protected void engineInit(int mode, Key key, SecureRandom random) throws InvalidKeyException {
      start(mode, key, transformation, null);
    }

    @Override
    protected void engineInit(int mode, Key key, AlgorithmParameterSpec spec, SecureRandom random)
        throws InvalidKeyException, InvalidAlgorithmParameterException {
      if (transformation.equals(PKCS1) || !(spec instanceof OAEPParameterSpec oaep)) {
        throw new InvalidAlgorithmParameterException("Only OAEP has parameters.");
      }

      // AWS's OAEPPadding stands for SHA-1, and each hash has a name of its own.
      start(mode, key, "RSA/ECB/OAEPWith" + oaep.getDigestAlgorithm() + "ANDMGF1Padding", oaep);
    }

    @Override
    protected void engineInit(int mode, Key key, AlgorithmParameters params, SecureRandom random)
        throws InvalidAlgorithmParameterException {
      throw new InvalidAlgorithmParameterException("Pass an OAEPParameterSpec.");
    }

    /** The HSM has not seen the ciphertext yet, so these exceptions can keep their causes. */
    private void start(int mode, Key key, String name, OAEPParameterSpec oaep)
        throws InvalidKeyException {
      if (mode != Cipher.UNWRAP_MODE) {
        throw new InvalidKeyException("This cipher only unwraps keys.");
      }
      for (String generator : List.of("KeyGenerator.AES", "KeyGenerator.DESede")) {
        if (Security.getProviders(generator)[0].getName().equals("CloudHSM")) {
          throw new InvalidKeyException(
              "CloudHSM is the first provider, so WSS4J's random keys would stay in the HSM, and"
                  + " show a sender each wrong padding. Register it last.");
        }
      }

      try {
        rsa = Cipher.getInstance(name, hsm);
        if (oaep == null) {
          rsa.init(Cipher.DECRYPT_MODE, key);
        } else {
          rsa.init(Cipher.DECRYPT_MODE, key, oaep);
        }
        privateKey = key;
      } catch (GeneralSecurityException e) {
        throw new InvalidKeyException(e);
      } catch (RuntimeException failure) {
        warning.log(failure);
        throw failure;
      }
    }

    @Override
    protected Key engineUnwrap(byte[] wrapped, String algorithm, int type)
        throws InvalidKeyException {
      if (type != Cipher.SECRET_KEY) {
        throw new InvalidKeyException("This cipher unwraps only secret keys.");
      }

      // A provider may answer a wrong padding of RSA 1.5 with random bytes of any length.
      byte[] key = decryptInHsm(wrapped);
      if (transformation.equals(PKCS1) ? AES_KEY_BYTES.contains(key.length) : key.length > 0) {
        return new SecretKeySpec(key, algorithm);
      }

      // A random key stands in after each failure, so the sender learns nothing about the padding.
      // WSS4J's own is better, because WSS4J logs a key whose length does not fit the content.
      if (WSS4J_MAKES_RANDOM_KEYS) {
        throw new InvalidKeyException("Cannot decrypt the key.");
      }
      byte[] random = new byte[32];
      RANDOM.nextBytes(random);
      return new SecretKeySpec(random, algorithm);
    }

    /** Returns no bytes after a failure. */
    private byte[] decryptInHsm(byte[] wrapped) {
      try {
        return rsa.doFinal(withLeadingZeros(wrapped));
      } catch (BadPaddingException | IllegalBlockSizeException hidden) {
        return new byte[0];
      } catch (RuntimeException failure) {
        // AWS's exceptions for a lost or busy HSM, a lost login and a key's use are unchecked.
        warning.log(failure);
        return new byte[0];
      }
    }

    /**
     * Some senders drop a ciphertext's leading zeros, which the JDK allows and the HSM does not.
     */
    private byte[] withLeadingZeros(byte[] value) {
      // Reading the modulus is a request to the cluster, and its keys have multiples of 32 bytes.
      if (value.length % 32 == 0 || !(privateKey instanceof RSAKey known)) {
        return value;
      }

      byte[] ciphertext =
          new byte[Math.max((known.getModulus().bitLength() + 7) / 8, value.length)];
      System.arraycopy(value, 0, ciphertext, ciphertext.length - value.length, value.length);
      return ciphertext;
    }

    // Unwrapping needs none of the other methods.

    @Override
    protected void engineSetMode(String mode) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected void engineSetPadding(String padding) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected int engineGetBlockSize() {
      throw new UnsupportedOperationException();
    }

    @Override
    protected int engineGetOutputSize(int length) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected byte[] engineGetIV() {
      throw new UnsupportedOperationException();
    }

    @Override
    protected AlgorithmParameters engineGetParameters() {
      throw new UnsupportedOperationException();
    }

    @Override
    protected byte[] engineUpdate(byte[] input, int offset, int length) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected int engineUpdate(byte[] input, int offset, int length, byte[] output, int start) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected byte[] engineDoFinal(byte[] input, int offset, int length) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected int engineDoFinal(byte[] input, int offset, int length, byte[] output, int start) {
      throw new UnsupportedOperationException();
    }
  }
}
