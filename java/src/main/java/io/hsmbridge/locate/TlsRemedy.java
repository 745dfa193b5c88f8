package io.hsmbridge.locate;

import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Rules;
import java.io.IOException;
import java.security.SignatureException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLException;

/**
 * The advice for servers that cannot be reached.
 *
 * @param byProgram whether the program names them; if not, the file does, or without a file the
 *     settings
 */
record TlsRemedy(Server server, boolean byProgram, ConfigFile file, Home home) {

  /** The reasons why no connection comes about. */
  enum Cause {
    FOREIGN_CA,
    OTHER_HOST,
    CLIENT_REFUSED,
    NO_ANSWER;

    static Cause of(IOException failure) {
      if (hasCause(failure, CertPathBuilderException.class) || isSignedByAnother(failure)) {
        return FOREIGN_CA;
      }
      if (hasCause(failure, CertificateException.class)) {
        return OTHER_HOST;
      }
      boolean isClosedEarly = hasCause(failure, Failover.ClosedEarlyException.class);
      return isClosedEarly || hasCause(failure, SSLException.class) ? CLIENT_REFUSED : NO_ANSWER;
    }
  }

  /** Returns a sentence that names the command to run. */
  String of(IOException failure) {
    Cause cause = Cause.of(failure);
    if (isLogin() && cause == Cause.FOREIGN_CA) {
      return Rules.error("old_login", server, file == null ? Variables.TLS_CA_DATA : file.path());
    }
    if (isLogin() && cause == Cause.NO_ANSWER) {
      return Rules.error("stopped_login", server);
    }

    boolean bySettings = !byProgram && file == null;
    String asPrinted = " as `hsmbridge aws login` prints it.";
    if (cause == Cause.FOREIGN_CA) {
      return "The server's certificate is from another CA than the one that is named: "
          + (bySettings
              ? "set " + Variables.TLS_CA_DATA + asPrinted
              : "take the ca.crt that `hsmbridge certs client NAME` makes there, and name it "
                  + whereToSet("--hsm-ca-cert ca.crt")
                  + ".");
    }
    if (cause == Cause.OTHER_HOST) {
      return "Create a certificate for the server with `hsmbridge certs renew --host "
          + server.host()
          + "` there, and with --host for each other name that clients use.";
    }
    if (cause == Cause.CLIENT_REFUSED) {
      return "Create a certificate for this client with `hsmbridge certs client NAME` where the server is, and name its"
          + " files "
          + whereToSet("--server-client-cert-file client.crt --server-client-key-file client.key")
          + ".";
    }
    if (bySettings) {
      return "Start the server at " + server + ", or set " + Variables.ENDPOINT + asPrinted;
    }
    return "Start the server where it belongs with `hsmbridge serve --listen "
        + server
        + "`, or correct "
        + (byProgram
            ? "the program's CloudHsmProviderConfig"
            : file.path() + " " + whereToSet("-a ADDRESS"))
        + ".";
  }

  /**
   * Returns whether the variables name this server and no client, as those of {@code hsmbridge aws
   * login} do. For a shell, that command also writes a file with the same server.
   */
  private boolean isLogin() {
    if (byProgram || Variables.ENDPOINT.isProperty() || Variables.TLS_CERT.get() != null) {
      return false;
    }
    return file == null || server.toString().equals(Variables.ENDPOINT.get());
  }

  private String whereToSet(String options) {
    if (byProgram || file == null) {
      return byProgram
          ? "in the program's CloudHsmProviderConfig"
          : "in HSMBRIDGE_TLS_CERT and HSMBRIDGE_TLS_KEY";
    }
    boolean isDefault = file.path().equals(home.file("java_config"));
    String config = isDefault ? "" : "--config " + Quoting.forShell(file.path()) + " ";
    return "with `hsmbridge configure " + config + options + "`";
  }

  /**
   * Returns whether the CA has only the name of the right one, as that of another container has.
   */
  private static boolean isSignedByAnother(IOException failure) {
    return hasCause(failure, CertPathValidatorException.class)
        && hasCause(failure, SignatureException.class);
  }

  private static boolean hasCause(Throwable failure, Class<? extends Exception> kind) {
    for (Throwable e = failure; e != null; e = e.getCause()) {
      if (kind.isInstance(e)) {
        return true;
      }
    }
    return false;
  }
}
