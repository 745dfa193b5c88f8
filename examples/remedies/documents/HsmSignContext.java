import java.security.PrivateKey;
import java.security.Provider;
import javax.xml.crypto.dsig.dom.DOMSignContext;
import org.w3c.dom.Node;

/**
 * Replaces {@code DOMSignContext}, and names the provider that signs. Digests stay in the JVM.
 *
 * <p>Only the provider's algorithms work. A {@code SignatureMethod} keeps the provider of its first
 * use, so create one for each signature, and unmarshal a signature again to validate it.
 */
public final class HsmSignContext extends DOMSignContext {
  /** Appends the signature to {@code parent}, unless you call {@code setNextSibling}. */
  public HsmSignContext(PrivateKey key, Node parent, Provider provider) {
    super(key, parent);
    setProperty("org.jcp.xml.dsig.internal.dom.SignatureProvider", provider);
  }
}
