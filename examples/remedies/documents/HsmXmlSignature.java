import java.security.Provider;
import org.apache.xml.security.exceptions.XMLSecurityException;
import org.apache.xml.security.signature.XMLSignature;
import org.w3c.dom.Document;

/**
 * Replaces the constructors of Santuario's {@code XMLSignature} for signing, and names the provider
 * that signs. Digests stay in the JVM.
 *
 * <p>Only the provider's algorithms work. To verify, use {@code new XMLSignature(element, baseUri)}
 * as before, because the object that has signed would verify in the HSM.
 */
public final class HsmXmlSignature {
  private HsmXmlSignature() {}

  /** Returns a signature with Santuario's default canonicalization. */
  public static XMLSignature create(
      Document document, String baseUri, String method, Provider provider)
      throws XMLSecurityException {
    return new XMLSignature(document, baseUri, method, provider);
  }

  /** Returns a signature with another canonicalization, such as the exclusive one of SAML. */
  public static XMLSignature create(
      Document document, String baseUri, String method, String canonicalization, Provider provider)
      throws XMLSecurityException {
    return new XMLSignature(document, baseUri, method, canonicalization, provider);
  }
}
