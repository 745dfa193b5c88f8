import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.Provider;
import java.security.SecureRandom;
import java.util.Arrays;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import org.bouncycastle.jcajce.provider.asymmetric.rsa.CipherSpi;

/** The HSM, whose random answer to another recipient's RSA 1.5 happens to be a given key. */
final class ChanceFit extends Provider {
  /** It is below each modulus of 2,048 bits, and no key decrypts it. */
  static final byte[] CIPHERTEXT = new byte[256];

  private static final long serialVersionUID = 1;
  private static final String PKCS1 = "RSA/ECB/PKCS1Padding";

  static {
    Arrays.fill(CIPHERTEXT, (byte) 1);
  }

  private final byte[] answer;

  ChanceFit(byte[] answer) {
    super("ChanceFit", "1", "Chooses the HSM's random answer");
    this.answer = answer;
  }

  @Override
  public Service getService(String type, String algorithm) {
    if (!algorithm.equalsIgnoreCase(PKCS1)) {
      return Application.HSM.getService(type, algorithm);
    }

    return new Service(this, type, algorithm, Answering.class.getName(), null, null) {
      @Override
      public Object newInstance(Object parameter) {
        return new Answering();
      }
    };
  }

  /** BouncyCastle's class only supplies the methods that nobody calls. */
  private final class Answering extends CipherSpi.PKCS1v1_5Padding {
    private Cipher real;

    @Override
    protected void engineInit(int mode, Key key, SecureRandom random) throws InvalidKeyException {
      try {
        real = Cipher.getInstance(PKCS1, Application.HSM);
        real.init(mode, key);
      } catch (GeneralSecurityException e) {
        throw new InvalidKeyException(e);
      }
    }

    @Override
    protected byte[] engineDoFinal(byte[] input, int offset, int length)
        throws IllegalBlockSizeException, BadPaddingException {
      return Arrays.equals(input, CIPHERTEXT) ? answer : real.doFinal(input, offset, length);
    }
  }
}
