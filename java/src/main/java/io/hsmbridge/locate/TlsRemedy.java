package io.hsmbridge.locate;

import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLException;

/**
 * The advice for servers that cannot be reached.
 *
 * @param byProgram whether the program names them; if not, the file does, or without a file the settings
 */
record TlsRemedy(Server server, boolean byProgram, ConfigFile file, Home home) {

  /** Returns a sentence that names the command to run. */
  String of(IOException failure) {
    boolean bySettings = !byProgram && file == null;
    String asPrinted = " as `hsmbridge aws login` prints it.";
    if (hasCause(failure, CertPathBuilderException.class)) {
      return "The server's certificate is from another CA than the one that is named: " + (bySettings
          ? "set " + Variables.TLS_CA_DATA + asPrinted
          : "take the ca.crt that `hsmbridge certs client NAME` makes there, and name it "
              + whereToSet("--hsm-ca-cert ca.crt") + ".");
    }
    if (hasCause(failure, CertificateException.class)) {
      return "Create a certificate for the server with `hsmbridge certs renew --host " + server.host()
          + "` there, and with --host for each other name that clients use.";
    }
    if (hasCause(failure, SSLException.class)
        || String.valueOf(failure.getMessage()).contains(Failover.CERTIFICATE_HINT)) {
      return "Create a certificate for this client with `hsmbridge certs client NAME` where the server is, and name its"
          + " files " + whereToSet("--server-client-cert-file client.crt --server-client-key-file client.key") + ".";
    }
    if (bySettings) {
      return "Start the server at " + server + ", or set " + Variables.ENDPOINT + asPrinted;
    }
    return "Start the server where it belongs with `hsmbridge serve --listen " + server + "`, or correct "
        + (byProgram ? "the program's CloudHsmProviderConfig" : file.path() + " " + whereToSet("-a ADDRESS")) + ".";
  }

  private String whereToSet(String options) {
    if (byProgram || file == null) {
      return byProgram ? "in the program's CloudHsmProviderConfig" : "in HSMBRIDGE_TLS_CERT and HSMBRIDGE_TLS_KEY";
    }
    boolean isDefault = file.path().equals(home.file("java_config"));
    String config = isDefault ? "" : "--config " + Quoting.forShell(file.path()) + " ";
    return "with `hsmbridge configure " + config + options + "`";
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
