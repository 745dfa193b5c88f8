import java.security.PrivateKey;
import java.security.Provider;
import javax.xml.crypto.dsig.dom.DOMSignContext;
import org.w3c.dom.Node;

/**
 * Replaces the JDK's {@code DOMSignContext}, and names the provider that signs. The signature has
 * the same algorithms and certificates as with a key in software. Digests stay in the JVM.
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
 *       context, which cannot see that. Create one for each signature, and unmarshal a signature
 *       again to validate it, or the HSM does that.
 * </ul>
 */
public final class HsmSignContext extends DOMSignContext {
  /** Appends the signature to {@code parent}, unless you call {@code setNextSibling}. */
  public HsmSignContext(PrivateKey key, Node parent, Provider provider) {
    super(key, parent);
    setProperty("org.jcp.xml.dsig.internal.dom.SignatureProvider", provider);
  }
}
