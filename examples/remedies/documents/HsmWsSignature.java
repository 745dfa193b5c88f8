import java.security.Provider;
import org.apache.wss4j.dom.message.WSSecHeader;
import org.apache.wss4j.dom.message.WSSecSignature;

/**
 * Replaces {@code WSSecSignature}, and names the provider that signs. Digests stay in the JVM, and
 * only the provider's algorithms work.
 *
 * <p>WSS4J's own constructor with a provider does not help: that one is for the XML factories.
 */
public final class HsmWsSignature extends WSSecSignature {
  /** Creates the signature of one message. */
  public HsmWsSignature(WSSecHeader header, Provider provider) {
    super(header);
    setSignatureProvider(provider);
  }
}
