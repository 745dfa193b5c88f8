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
import org.apache.xml.security.algorithms.JCEMapper;
import org.apache.xml.security.c14n.Canonicalizer;
import org.apache.xml.security.exceptions.XMLSecurityException;
import org.apache.xml.security.signature.XMLSignature;
import org.w3c.dom.Document;

/**
 * Replaces the constructors of Santuario's {@code XMLSignature} for signing, and names the provider
 * that signs. The signature has the same algorithms and certificates as with a key in software.
 * Digests stay in the JVM, and so does a later check with the public key.
 *
 * <pre>XMLSignature signature = HsmXmlSignature.create(document, "", method, provider);</pre>
 *
 * <p><b>Symptom:</b> With RSA-PSS, {@code XMLSignature.sign} fails with {@code Can not access
 * private key components}. With EC, we infer that it fails with AWS's keys.
 *
 * <p><b>Reason:</b> For RSA-PSS, Santuario picks the JDK's provider before it has the key. For EC,
 * we infer that the JDK picks SunEC.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>Only the provider's algorithms work, so none with SHA-3.
 *   <li>It is for Santuario's DOM code. Never sign with the streaming code: that calls the key's
 *       {@code destroy()}, which deletes the key from the HSM.
 * </ul>
 */
public final class HsmXmlSignature {
  private HsmXmlSignature() {}

  /** Returns a signature with Santuario's default canonicalization. */
  public static XMLSignature create(
      Document document, String baseUri, String method, Provider provider)
      throws XMLSecurityException {
    return create(document, baseUri, method, Canonicalizer.ALGO_ID_C14N_OMIT_COMMENTS, provider);
  }

  /** Returns a signature with another canonicalization, such as the exclusive one of SAML. */
  public static XMLSignature create(
      Document document, String baseUri, String method, String canonicalization, Provider provider)
      throws XMLSecurityException {
    // An HMAC needs the HSM's key to verify too.
    boolean isMac = "Mac".equals(JCEMapper.getAlgorithmClassFromURI(method));
    Provider signer = isMac ? provider : new SignOnly(provider);
    return new XMLSignature(document, baseUri, method, canonicalization, signer);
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
