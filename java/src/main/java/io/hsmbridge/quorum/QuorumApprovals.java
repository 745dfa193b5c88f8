package io.hsmbridge.quorum;

import java.security.Provider;

/**
 * Approvals for keys with quorum values, which sign only if several users approve. This is a
 * finding: the provider of AWS cannot use such keys.
 *
 * <pre>
 * QuorumApprovals.setHandler(
 *     Security.getProvider("CloudHSM"),
 *     request -&gt; request.approval().signedBy("bob", askBob(request)).signedBy("carol", askCarol(request)));
 * </pre>
 *
 * <p>Without a handler, the file that {@code hsmbridge.approval.file} names is used, see {@link
 * TokenFileHandler}.
 *
 * <p>Each signature or MAC needs a new token. A user has only one token for each key, so a second
 * program's token replaces the first program's. With too few approvals, {@code Mac} throws a {@code
 * KeyUsageException}, and {@code Signature} a {@code SignatureException} with that cause.
 *
 * <p>The provider cannot wrap a key that needs approvals to be managed, or unwrap with it. Use
 * {@code hsmbridge key} for that.
 */
public final class QuorumApprovals {

  private QuorumApprovals() {}

  /**
   * Sets a provider's handler. When an operation needs approvals, the provider creates a token,
   * calls the handler, and retries with the approvals. Providers that share a login share the
   * handler.
   *
   * @param provider a {@code CloudHsmProvider}, registered or not
   * @param handler the handler, which runs in the thread of the operation; null removes it
   * @throws IllegalArgumentException if the provider is not a {@code CloudHsmProvider}
   * @throws NullPointerException if the provider is null
   */
  public static void setHandler(Provider provider, ApprovalHandler handler) {
    if (!(provider.getService("KeyStore", "CloudHSM") instanceof AsksForApprovals service)) {
      throw new IllegalArgumentException(provider + " is not a CloudHsmProvider.");
    }
    service.setApprovalHandler(handler);
  }
}
