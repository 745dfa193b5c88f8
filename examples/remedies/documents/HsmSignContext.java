import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.SignatureSpi;
import java.security.spec.AlgorithmParameterSpec;
import javax.xml.crypto.dsig.dom.DOMSignContext;
import org.w3c.dom.Node;

/**
 * Replaces the JDK's {@code DOMSignContext}, and names the provider that signs. The signature has
 * the same algorithms and certificates as with a key in software. Digests stay in the JVM, and so
 * does a later {@code validate} of the object that has signed.
 *
 * <pre>signature.sign(new HsmSignContext(privateKey, parent, provider));</pre>
 *
 * <p><b>Symptom:</b> With RSA-PSS, signing fails with {@code Can not access private key
 * components}. With EC, the JDK asks for {@code SHA256withECDSAinP1363Format}, which AWS's provider
 * lacks.
 *
 * <p><b>Reason:</b> The JDK sets the parameters of RSA-PSS before the key, and so picks its own
 * provider. For EC it finds its own P1363 format, and so does not ask for the usual one.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>Only the provider's algorithms work, so none with SHA-3.
 *   <li>A {@code SignatureMethod} keeps the provider of its first use, and then ignores this
 *       context, which cannot see that. Create one for each signature.
 * </ul>
 */
public final class HsmSignContext extends DOMSignContext {
  /** Appends the signature to {@code parent}, unless you call {@code setNextSibling}. */
  public HsmSignContext(PrivateKey key, Node parent, Provider provider) {
    super(key, parent);
    setProperty("org.jcp.xml.dsig.internal.dom.SignatureProvider", new SignOnly(provider));
  }

  /** Offers the HSM's signatures. Libraries keep such an object, and verify with it too. */
  private static final class SignOnly extends Provider {
    private static final long serialVersionUID = 1;

    private final Provider hsm;

    SignOnly(Provider hsm) {
      super(hsm.getName(), hsm.getVersionStr(), "Signs in the HSM, and verifies in the JVM");
      this.hsm = hsm;
    }

    @Override
    public Service getService(String type, String algorithm) {
      if (!type.equals("Signature") || hsm.getService(type, algorithm) == null) {
        return null;
      }

      return new Service(this, type, algorithm, SplitSignature.class.getName(), null, null) {
        @Override
        public Object newInstance(Object parameter) {
          return new SplitSignature(algorithm, hsm);
        }
      };
    }
  }

  /** Chooses the provider when it gets the key. */
  private static final class SplitSignature extends SignatureSpi {
    private final String algorithm;
    private final Provider hsm;
    private AlgorithmParameterSpec parameters;
    private Signature chosen;

    SplitSignature(String algorithm, Provider hsm) {
      this.algorithm = algorithm;
      this.hsm = hsm;
    }

    @Override
    protected void engineInitSign(PrivateKey key) throws InvalidKeyException {
      choose(true).initSign(key);
    }

    @Override
    protected void engineInitVerify(PublicKey key) throws InvalidKeyException {
      choose(false).initVerify(key);
    }

    private Signature choose(boolean signs) throws InvalidKeyException {
      try {
        chosen = signs ? Signature.getInstance(algorithm, hsm) : Signature.getInstance(algorithm);
        if (parameters != null) {
          chosen.setParameter(parameters);
        }
        return chosen;
      } catch (GeneralSecurityException e) {
        throw new InvalidKeyException(e.getMessage(), e);
      }
    }

    @Override
    protected void engineSetParameter(AlgorithmParameterSpec spec)
        throws InvalidAlgorithmParameterException {
      parameters = spec;
      if (chosen != null) {
        chosen.setParameter(spec);
      }
    }

    @Override
    protected void engineUpdate(byte data) throws SignatureException {
      chosen.update(data);
    }

    @Override
    protected void engineUpdate(byte[] data, int offset, int length) throws SignatureException {
      chosen.update(data, offset, length);
    }

    @Override
    protected byte[] engineSign() throws SignatureException {
      return chosen.sign();
    }

    @Override
    protected boolean engineVerify(byte[] signature) throws SignatureException {
      return chosen.verify(signature);
    }

    @Override
    @Deprecated
    protected void engineSetParameter(String name, Object value) {
      throw new UnsupportedOperationException();
    }

    @Override
    @Deprecated
    protected Object engineGetParameter(String name) {
      throw new UnsupportedOperationException();
    }
  }
}
