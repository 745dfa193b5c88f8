package com.amazonaws.cloudhsm.jce.jni;

import io.hsmbridge.finding.ExtraMembers;
import java.util.Objects;

/** The name and password for a login. */
public final class AuthenticationStrategy {

  private final UserType userType;
  private final String userName;
  private final char[] password;

  private AuthenticationStrategy(UserType userType, String userName, char[] password) {
    this.userType = Objects.requireNonNull(userType, "userType");
    this.userName = Objects.requireNonNull(userName, "userName");
    this.password = password.clone();
  }

  /**
   * Creates a strategy that logs in with a name and a password. The HSM checks them at the login.
   *
   * @param userType {@link UserType#CRYPTO_USER}; the provider refuses the login of an admin
   * @param userName the user's name
   * @param password the password; it is copied, so you can wipe yours
   * @return an answer for an {@code AuthenticationStrategyCallback}
   * @throws NullPointerException if an argument is null
   */
  public static AuthenticationStrategy createUsernamePasswordStrategy(
      UserType userType, String userName, char[] password) {
    if (userType == UserType.ADMIN) {
      ExtraMembers.used("UserType.ADMIN");
    }
    return new AuthenticationStrategy(userType, userName, password);
  }

  /**
   * Returns the kind of user.
   *
   * @return the kind, never null
   */
  public UserType getUserType() {
    ExtraMembers.called(AuthenticationStrategy.class);
    return userType;
  }

  /**
   * Returns the user's name.
   *
   * @return the name as it was given, never null
   */
  public String getUserName() {
    ExtraMembers.called(AuthenticationStrategy.class);
    return userName;
  }

  /**
   * Returns the password.
   *
   * @return a new copy; wipe it after use
   */
  public char[] getPassword() {
    ExtraMembers.called(AuthenticationStrategy.class);
    return password.clone();
  }
}
