import java.security.Provider;
import org.apache.xml.security.exceptions.XMLSecurityException;
import org.apache.xml.security.signature.XMLSignature;
import org.w3c.dom.Document;

/**
 * Replaces the constructors of Santuario's {@code XMLSignature} for signing, and names the provider
 * that signs. The signature has the same algorithms and certificates as with a key in software.
 * Digests stay in the JVM.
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
 *   <li>The object that has signed would verify in the HSM too. To verify, use {@code new
 *       XMLSignature(element, baseUri)} as before.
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
    return new XMLSignature(document, baseUri, method, provider);
  }

  /** Returns a signature with another canonicalization, such as the exclusive one of SAML. */
  public static XMLSignature create(
      Document document, String baseUri, String method, String canonicalization, Provider provider)
      throws XMLSecurityException {
    return new XMLSignature(document, baseUri, method, canonicalization, provider);
  }
}
