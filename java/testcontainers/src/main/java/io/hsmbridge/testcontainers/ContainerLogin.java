package io.hsmbridge.testcontainers;

import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** What {@code hsmbridge aws login} says about the cluster. A record would print the password. */
final class ContainerLogin {

  private static final Pattern CERTIFICATE =
      Pattern.compile("-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----\n", Pattern.DOTALL);
  private static final Pattern USER = Pattern.compile("(?m)^export HSM_USER='?(\\w+)");
  private static final Pattern ADMIN_PASSWORD =
      Pattern.compile("(?m)^export HSMBRIDGE_ADMIN_PASSWORD=(.+)$");

  /** The CA's certificate in PEM, followed by those of its issuers. */
  final String authority;

  final String user;

  /** Null if the container does not know it. */
  final String adminPassword;

  private ContainerLogin(String authority, String user, String adminPassword) {
    this.authority = authority;
    this.user = user;
    this.adminPassword = adminPassword;
  }

  /**
   * Reads the output for a POSIX shell.
   *
   * @throws IllegalStateException if it names no cluster
   */
  static ContainerLogin parse(String output) {
    String chain =
        CERTIFICATE.matcher(output).results().map(MatchResult::group).collect(Collectors.joining());
    Matcher name = USER.matcher(output);
    if (chain.isEmpty() || !name.find()) {
      throw new IllegalStateException("The container has no cluster.");
    }

    Matcher admin = ADMIN_PASSWORD.matcher(output);
    String password = null;
    if (admin.find()) {
      password = admin.group(1).replaceAll("^'|'$", "").replace("'\"'\"'", "'");
    }
    return new ContainerLogin(chain, name.group(1), password);
  }
}
