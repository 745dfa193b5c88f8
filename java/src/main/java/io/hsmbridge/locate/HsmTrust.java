package io.hsmbridge.locate;

import io.hsmbridge.text.Rules;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.security.auth.x500.X500Principal;

/**
 * Checks a server's CA and host name; for a cluster only the CA, because its certificate names no
 * host.
 */
final class HsmTrust extends X509ExtendedTrustManager {

  private static final Pattern CLUSTER =
      Pattern.compile(
          "(?:^|(?<!\\\\)[,+])CN=" + Pattern.quote(Rules.get("server.cluster_name_prefix")));

  private final X509ExtendedTrustManager trust;

  HsmTrust(X509ExtendedTrustManager trust) {
    this.trust = trust;
  }

  private static boolean isCluster(X509Certificate certificate) throws CertificateException {
    String subject = certificate.getSubjectX500Principal().getName(X500Principal.RFC2253);
    return CLUSTER.matcher(subject).find() && certificate.getSubjectAlternativeNames() == null;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    trust.checkServerTrusted(chain, authType, socket);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    if (isCluster(chain[0])) {
      trust.checkServerTrusted(chain, authType);
    } else {
      trust.checkServerTrusted(chain, authType, engine);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    trust.checkServerTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    trust.checkClientTrusted(chain, authType, socket);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    trust.checkClientTrusted(chain, authType, engine);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    trust.checkClientTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return trust.getAcceptedIssuers();
  }
}
