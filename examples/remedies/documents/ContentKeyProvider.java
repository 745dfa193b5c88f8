import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Set;
import javax.crypto.Cipher;
import javax.crypto.CipherSpi;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Gives WSS4J the bytes of a message's key: where WSS4J unwraps that key, the HSM decrypts it.
 *
 * <pre>
 * Security.addProvider(new ContentKeyProvider(cloudHsmProvider));
 * crypto.setCryptoProvider(ContentKeyProvider.NAME);
 * </pre>
 *
 * <p>It takes only RSA keys. The message's key is in the JVM's memory. If the HSM cannot decrypt
 * it, WSS4J gets a random one. Oracle's JDK takes ciphers only from signed providers, so this needs
 * an OpenJDK build.
 */
public final class ContentKeyProvider extends Provider {
  /** The value for {@code setCryptoProvider}, or for Merlin's property {@code cert.provider}. */
  public static final String NAME = "ContentKeys";

  private static final long serialVersionUID = 1;
  private static final String PKCS1 = "RSA/ECB/PKCS1Padding";
  private static final Set<Integer> AES_KEY_BYTES = Set.of(16, 24, 32);
  private static final SecureRandom RANDOM = new SecureRandom();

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
    putService(
        new Service(this, "Cipher", transformation, Unwrapper.class.getName(), null, null) {
          @Override
          public Object newInstance(Object parameter) {
            return new Unwrapper(transformation, hsm);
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

  private static final class Unwrapper extends CipherSpi {
    private final String transformation;
    private final Provider hsm;
    private Cipher rsa;

    Unwrapper(String transformation, Provider hsm) {
      this.transformation = transformation;
      this.hsm = hsm;
    }

    @Override
    protected void engineInit(int mode, Key key, SecureRandom random) throws InvalidKeyException {
      rsa = cipherFor(mode, transformation);
      rsa.init(Cipher.DECRYPT_MODE, key);
    }

    @Override
    protected void engineInit(int mode, Key key, AlgorithmParameterSpec spec, SecureRandom random)
        throws InvalidKeyException, InvalidAlgorithmParameterException {
      if (transformation.equals(PKCS1) || !(spec instanceof OAEPParameterSpec oaep)) {
        throw new InvalidAlgorithmParameterException("Only OAEP has parameters.");
      }

      // AWS's OAEPPadding stands for SHA-1, and each hash has a name of its own.
      rsa = cipherFor(mode, "RSA/ECB/OAEPWith" + oaep.getDigestAlgorithm() + "ANDMGF1Padding");
      rsa.init(Cipher.DECRYPT_MODE, key, oaep);
    }

    @Override
    protected void engineInit(int mode, Key key, AlgorithmParameters params, SecureRandom random)
        throws InvalidAlgorithmParameterException {
      throw new InvalidAlgorithmParameterException("Pass an OAEPParameterSpec.");
    }

    private Cipher cipherFor(int mode, String name) throws InvalidKeyException {
      if (mode != Cipher.UNWRAP_MODE) {
        throw new InvalidKeyException("This cipher only unwraps keys.");
      }

      try {
        return Cipher.getInstance(name, hsm);
      } catch (GeneralSecurityException e) {
        throw new InvalidKeyException(e);
      }
    }

    @Override
    protected Key engineUnwrap(byte[] wrapped, String algorithm, int type)
        throws InvalidKeyException {
      if (type != Cipher.SECRET_KEY) {
        throw new InvalidKeyException("This cipher unwraps only secret keys.");
      }

      // A random key stands in after each failure, so the sender learns nothing about the padding.
      // Do not throw: WSS4J would generate its own, for Triple DES in the HSM, and leave it there.
      byte[] random = new byte[32];
      RANDOM.nextBytes(random);

      try {
        byte[] key = rsa.doFinal(wrapped);
        // A provider may answer a wrong padding of RSA 1.5 with random bytes of any length.
        boolean isWrong = transformation.equals(PKCS1) && !AES_KEY_BYTES.contains(key.length);
        return new SecretKeySpec(isWrong ? random : key, algorithm);
      } catch (GeneralSecurityException | RuntimeException hidden) {
        return new SecretKeySpec(random, algorithm);
      }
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
