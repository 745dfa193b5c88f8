import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.Cipher;
import javax.crypto.CipherSpi;
import javax.crypto.NoSuchPaddingException;
import javax.crypto.spec.SecretKeySpec;

/**
 * Unwraps the key of a message by decrypting it with RSA-OAEP in the HSM, so that a library can
 * read its bytes. The private key stays in the HSM.
 */
final class ContentKeyProvider extends Provider {
  private static final long serialVersionUID = 1;
  private static final String OAEP = "RSA/ECB/OAEPPadding";

  ContentKeyProvider(Provider hsm) {
    super("ContentKeys", "1", "Unwraps keys by decrypting them in the HSM");
    putService(
        new Service(this, "Cipher", OAEP, Unwrapper.class.getName(), null, null) {
          @Override
          public Object newInstance(Object parameter) throws NoSuchAlgorithmException {
            try {
              return new Unwrapper(Cipher.getInstance(OAEP, hsm));
            } catch (NoSuchPaddingException e) {
              throw new NoSuchAlgorithmException(e);
            }
          }
        });
  }

  private static final class Unwrapper extends CipherSpi {
    private final Cipher rsa;

    Unwrapper(Cipher rsa) {
      this.rsa = rsa;
    }

    @Override
    protected void engineInit(int mode, Key key, SecureRandom random) throws InvalidKeyException {
      requireUnwrapping(mode);
      rsa.init(Cipher.DECRYPT_MODE, key);
    }

    @Override
    protected void engineInit(int mode, Key key, AlgorithmParameterSpec spec, SecureRandom random)
        throws InvalidKeyException, InvalidAlgorithmParameterException {
      requireUnwrapping(mode);
      rsa.init(Cipher.DECRYPT_MODE, key, spec);
    }

    @Override
    protected void engineInit(int mode, Key key, AlgorithmParameters params, SecureRandom random)
        throws InvalidKeyException, InvalidAlgorithmParameterException {
      requireUnwrapping(mode);
      rsa.init(Cipher.DECRYPT_MODE, key, params);
    }

    private static void requireUnwrapping(int mode) throws InvalidKeyException {
      if (mode != Cipher.UNWRAP_MODE) {
        throw new InvalidKeyException("This cipher only unwraps keys.");
      }
    }

    @Override
    protected Key engineUnwrap(byte[] wrapped, String algorithm, int type)
        throws InvalidKeyException {
      if (type != Cipher.SECRET_KEY) {
        throw new InvalidKeyException("This cipher unwraps only secret keys.");
      }

      try {
        return new SecretKeySpec(rsa.doFinal(wrapped), algorithm);
      } catch (GeneralSecurityException e) {
        throw new InvalidKeyException(e);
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
