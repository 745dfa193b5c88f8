package io.hsmbridge.connection;

/**
 * Who is logged in to a connection, and how.
 *
 * @param line the program's line that has called {@code login}; null for the system credentials
 * @param isProvisional whether a test's fixture has logged in, so that the program's own login may
 *     replace this one
 */
record Login(String user, String line, boolean isProvisional) {

  static Login bySystem(Credentials credentials) {
    return new Login(credentials.user(), null, credentials.isProvisional());
  }

  static Login explicit(Credentials credentials, String line) {
    return new Login(credentials.user(), line, false);
  }

  boolean isBySystem() {
    return line == null;
  }

  Login asProvisional() {
    return new Login(user, line, true);
  }
}
