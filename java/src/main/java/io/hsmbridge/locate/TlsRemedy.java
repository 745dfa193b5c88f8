package io.hsmbridge.locate;

import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLException;

/**
 * Says what to do about servers that cannot be reached, by the first of them and by what went wrong. The program names
 * them, or else the configuration file, or without one the settings. The home has the file that is written unless
 * another one is named.
 */
record TlsRemedy(Server server, boolean byProgram, ConfigFile file, Home home) {

  /** Returns a sentence that names the command to run. */
  String of(IOException failure) {
    boolean bySettings = !byProgram && file == null;
    String again = " as `hsmbridge aws login` prints it.";
    if (has(failure, CertPathBuilderException.class)) {
      return "The server's certificate is from another CA than the one that is named: "
          + (bySettings
              ? "set " + Settings.TLS_CA_DATA + again
              : "take the ca.crt that `hsmbridge certs client NAME` makes there, and name it "
                  + with("--hsm-ca-cert ca.crt") + ".");
    }
    if (has(failure, CertificateException.class)) {
      return "Have a certificate made for the server with `hsmbridge certs renew --host " + server.host()
          + "` there, and with --host for each other name that clients use.";
    }
    if (has(failure, SSLException.class) || String.valueOf(failure.getMessage()).contains(Failover.REFUSED)) {
      return "Have a certificate made for this client with `hsmbridge certs client NAME` where the server is, and name "
          + "its files " + with("--server-client-cert-file client.crt --server-client-key-file client.key") + ".";
    }
    if (bySettings) {
      return "Start the server at " + server + ", or set " + Settings.ENDPOINT + again;
    }
    return "Start the server where it belongs with `hsmbridge serve --listen " + server + "`, or correct "
        + (byProgram ? "the program's CloudHsmProviderConfig" : file.path() + " " + with("-a ADDRESS")) + ".";
  }

  private String with(String options) {
    if (byProgram || file == null) {
      return byProgram ? "in the program's CloudHsmProviderConfig" : "in HSMBRIDGE_TLS_CERT and HSMBRIDGE_TLS_KEY";
    }
    String named = file.path().equals(home.configFile()) ? "" : "--config " + Quoting.forShell(file.path()) + " ";
    return "with `hsmbridge configure " + named + options + "`";
  }

  private static boolean has(Throwable failure, Class<? extends Exception> kind) {
    for (Throwable e = failure; e != null; e = e.getCause()) {
      if (kind.isInstance(e)) {
        return true;
      }
    }
    return false;
  }
}
