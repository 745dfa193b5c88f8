package io.hsmbridge.connection;

import com.amazonaws.cloudhsm.jce.jni.AuthenticationStrategy;
import com.amazonaws.cloudhsm.jce.jni.UserType;
import com.amazonaws.cloudhsm.jce.provider.authentication.AuthenticationStrategyCallback;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.security.AuthProvider;
import java.security.Security;
import java.util.Arrays;
import java.util.Objects;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.LoginException;

/** Asks a program's {@code CallbackHandler} for credentials. */
public final class LoginCallbacks {

  private static final String DEFAULT_HANDLER = "auth.login.defaultCallbackHandler";

  private static final String HOW_TO =
      " Answer the PasswordCallback with \"user:password\", or the AuthenticationStrategyCallback with a strategy.";

  private LoginCallbacks() {}

  /**
   * Creates the handler for a login without one, as {@link AuthProvider#login} specifies: the class
   * that a security property names.
   */
  public static CallbackHandler defaultHandler(Connection connection) throws LoginException {
    String name = Objects.requireNonNullElse(Security.getProperty(DEFAULT_HANDLER), "").strip();
    if (name.isEmpty()) {
      throw Refusal.ofAnyProvider(
          new LoginException(
              "No callback handler: give login() one, call setCallbackHandler before, or set HSM_USER and HSM_PASSWORD"
                  + " before the provider is made."));
    }

    connection.recordFinding("default-callback-handler", "");
    ClassLoader loader =
        Objects.requireNonNullElseGet(
            Thread.currentThread().getContextClassLoader(), ClassLoader::getSystemClassLoader);
    try {
      return loader
          .loadClass(name)
          .asSubclass(CallbackHandler.class)
          .getConstructor()
          .newInstance();
    } catch (ReflectiveOperationException | ClassCastException e) {
      throw ExceptionMapping.withCause(
          new LoginException(
              "The handler "
                  + Quoting.printable(name)
                  + " of the security property "
                  + DEFAULT_HANDLER
                  + " cannot be created. Name a public CallbackHandler on the class path, whose"
                  + " constructor has no parameters."),
          e);
    }
  }

  /**
   * Offers a {@code PasswordCallback} and an {@code AuthenticationStrategyCallback}; one answer is
   * enough.
   */
  public static Credentials ask(CallbackHandler handler) throws LoginException {
    PasswordCallback pin = new PasswordCallback("HSM user:password", false);
    AuthenticationStrategyCallback strategy = new AuthenticationStrategyCallback();
    try {
      handle(handler, pin, strategy);
      AuthenticationStrategy answer = strategy.getAuthenticationStrategy();
      return answer != null ? of(answer) : of(pin.getPassword());
    } finally {
      pin.clearPassword();
    }
  }

  private static void handle(
      CallbackHandler handler, PasswordCallback pin, AuthenticationStrategyCallback strategy)
      throws LoginException {
    try {
      try {
        handler.handle(new Callback[] {pin, strategy});
      } catch (UnsupportedCallbackException e) {
        boolean answered = e.getCallback() == strategy && pin.getPassword() != null;
        if (!answered) {
          handler.handle(new Callback[] {e.getCallback() == strategy ? pin : strategy});
        }
      }
    } catch (IOException | UnsupportedCallbackException e) {
      throw ExceptionMapping.withCause(
          new LoginException("The callback handler failed: " + e.getMessage() + "." + HOW_TO), e);
    }
  }

  private static Credentials of(AuthenticationStrategy strategy) throws LoginException {
    if (strategy.getUserType() != UserType.CRYPTO_USER) {
      throw Refusal.attach(
          "not-permitted",
          "UserType.ADMIN",
          Work.LOGIN,
          new LoginException(
              "The provider logs in crypto users only, not "
                  + strategy.getUserType()
                  + " \""
                  + strategy.getUserName()
                  + "\". Manage users with `hsmbridge user`."));
    }
    return new Credentials(strategy.getUserName(), strategy.getPassword());
  }

  private static Credentials of(char[] pin) throws LoginException {
    if (pin == null) {
      throw Refusal.ofAnyProvider(
          new LoginException("The callback handler gave no credentials." + HOW_TO));
    }
    try {
      return Credentials.split(pin)
          .orElseThrow(
              () ->
                  Refusal.ofAnyProvider(
                      new LoginException("The PasswordCallback's answer has no colon." + HOW_TO)));
    } finally {
      Arrays.fill(pin, '\0');
    }
  }
}
