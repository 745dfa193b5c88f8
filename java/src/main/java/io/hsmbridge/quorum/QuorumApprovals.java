package io.hsmbridge.quorum;

import java.security.Provider;

/**
 * Approvals for keys with quorum values, which sign only if several users approve. This is an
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
