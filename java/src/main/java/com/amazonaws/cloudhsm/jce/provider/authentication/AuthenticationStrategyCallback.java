package com.amazonaws.cloudhsm.jce.provider.authentication;

import com.amazonaws.cloudhsm.jce.jni.AuthenticationStrategy;
import io.hsmbridge.finding.ExtraMembers;
import javax.security.auth.callback.Callback;

/**
 * Asks a {@code CallbackHandler} for credentials. The provider offers it together with a {@code
 * PasswordCallback}.
 */
public final class AuthenticationStrategyCallback implements Callback {

  private AuthenticationStrategy strategy;

  /** Creates a callback without an answer. */
  public AuthenticationStrategyCallback() {}

  /**
   * Answers the callback. If a handler answers the {@code PasswordCallback} too, this answer
   * counts.
   *
   * @param strategy the name and password of a crypto user; null withdraws the answer
   */
  public void setAuthenticationStrategy(AuthenticationStrategy strategy) {
    this.strategy = strategy;
  }

  /**
   * Returns the handler's answer.
   *
   * @return the credentials; null if the handler set none
   */
  public AuthenticationStrategy getAuthenticationStrategy() {
    ExtraMembers.called(AuthenticationStrategyCallback.class);
    return strategy;
  }
}
