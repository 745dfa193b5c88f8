import java.security.Provider;
import org.apache.wss4j.dom.action.Action;
import org.apache.wss4j.dom.message.WSSecHeader;
import org.apache.wss4j.dom.message.WSSecSignature;

/**
 * Replaces WSS4J's {@code WSSecSignature}, and names the provider that signs. The signature has the
 * same algorithms and certificates as with a key in software. Digests stay in the JVM. If a {@code
 * WSHandler} signs for you, use {@link #signingWith}.
 *
 * <pre>WSSecSignature signature = new HsmWsSignature(header, provider);</pre>
 *
 * <p><b>Symptom:</b> With EC, signing fails with an {@code InvalidKeyException} in a {@code
 * WSSecurityException}.
 *
 * <p><b>Reason:</b> WSS4J asks for {@code SHA256withECDSAinP1363Format}, which AWS's provider
 * lacks. WSS4J's own constructor with a provider does not help: that one is for the XML factories.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>Only the provider's algorithms work, so none with SHA-3.
 *   <li>It is for WSS4J's DOM code. Never sign with the streaming code: that calls the key's {@code
 *       destroy()}, which deletes the key from the HSM.
 * </ul>
 */
public final class HsmWsSignature extends WSSecSignature {
  /** Creates the signature of one message. */
  public HsmWsSignature(WSSecHeader header, Provider provider) {
    super(header);
    setSignatureProvider(provider);
  }

  /**
   * Returns an action that signs with the provider. It replaces {@code
   * RequestData.setSignatureProvider}, with which WSS4J would verify incoming messages in the HSM.
   *
   * <pre>
   * Action sign = HsmWsSignature.signingWith(provider, new SignatureAction());
   * wssConfig.setAction(WSConstants.SIGN, sign);
   * </pre>
   */
  public static Action signingWith(Provider provider, Action action) {
    return (handler, token, request) -> {
      Provider before = request.getSignatureProvider();
      request.setSignatureProvider(provider);
      try {
        action.execute(handler, token, request);
      } finally {
        request.setSignatureProvider(before);
      }
    };
  }
}
