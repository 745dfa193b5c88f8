import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.CRL;
import java.security.cert.Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Objects;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.eclipse.jetty.util.resource.Resource;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/**
 * Replaces Jetty's {@code SslContextFactory.Server}. Configure it as before: it keeps the trust
 * store, the choice by host name and by {@code setCertAlias}, {@code setSniRequired} and {@code
 * reload}. Jetty chooses from a copy of the certificates, which each start and reload makes anew.
 *
 * <pre>SslContextFactory.Server factory = new HsmSslContextFactory();</pre>
 *
 * <p><b>Symptom:</b> A test with many handshakes fails with the finding {@code
 * search-for-each-operation}.
 *
 * <p><b>Reason:</b> To choose its certificate, Jetty lists the keystore's aliases in each full
 * handshake, and that searches every HSM of the cluster.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>It drops the suites {@code TLS_RSA_…}, even if you have removed them from Jetty's
 *       exclusions. The HSM would decrypt the PKCS#1 v1.5 data of any client with them.
 *   <li>It refuses {@code setSslContext}, a trust store's file without {@code setTrustStoreType},
 *       and mutual TLS that would fall back on the JVM's CAs.
 *   <li>As with any keystore, Jetty may show each pair of the file unless you call {@code
 *       setCertAlias}. This class cannot know which pairs are for TLS.
 *   <li>Once Jetty has started, {@link #getKeyStore} returns the copy, which has no keys.
 *   <li>The key manager PKIX searches by itself. With it, also pass the remedy {@code TlsKeyStore}
 *       to {@code setKeyStore}, and a new one in each {@code reload}.
 *   <li>An EC key needs the security property of the remedy {@code preferred.security}.
 * </ul>
 */
public class HsmSslContextFactory extends SslContextFactory.Server {
  private volatile KeyStore certificates;

  @Override
  protected KeyManager[] getKeyManagers(KeyStore keys) throws Exception {
    // Labels in the HSM are case-sensitive, and the JDK's other keystores are not.
    KeyStore copy = KeyStore.getInstance("CaseExactJKS");
    copy.load(null, null);
    for (String alias : Collections.list(keys.aliases())) {
      Certificate certificate = keys.getCertificate(alias);
      if (certificate != null) {
        copy.setCertificateEntry(alias, certificate);
      }
    }
    certificates = copy;
    return super.getKeyManagers(keys);
  }

  @Override
  public KeyStore getKeyStore() {
    // Jetty's method waits for a reload that is under way, and throws after one that has failed.
    KeyStore keys = super.getKeyStore();
    return isStarted() ? certificates : keys;
  }

  /** AWS does not document what its provider makes of a file that it has not written. */
  @Override
  protected KeyStore loadTrustStore(Resource file) throws Exception {
    boolean isOwnFile = file != null && !file.equals(getKeyStoreResource());
    String type = Objects.toString(getTrustStoreType(), getKeyStoreType());
    if (isOwnFile && "CloudHSM".equalsIgnoreCase(type)) {
      throw new KeyStoreException(
          "Jetty would read the trust store as a keystore of the HSM: call setTrustStoreType, and"
              + " setTrustStoreProvider if you name the keystore's provider");
    }
    return super.loadTrustStore(file);
  }

  @Override
  protected TrustManager[] getTrustManagers(KeyStore trusted, Collection<? extends CRL> revoked)
      throws Exception {
    if (trusted == null && (getNeedClientAuth() || getWantClientAuth())) {
      throw new KeyStoreException(
          "Without a trust store, Jetty would admit all clients of the JVM's CAs: call"
              + " setTrustStorePath or setTrustStore");
    }
    return super.getTrustManagers(trusted, revoked);
  }

  @Override
  public void setSslContext(SSLContext context) {
    throw new UnsupportedOperationException(
        "With an SSLContext, Jetty ignores its trust store, and may admit all clients of the JVM's"
            + " CAs: give this factory the keystore and the trust store instead");
  }

  @Override
  public SSLParameters customize(SSLParameters parameters) {
    SSLParameters usual = super.customize(parameters);
    usual.setCipherSuites(
        Arrays.stream(usual.getCipherSuites())
            .filter(name -> !name.matches("(TLS|SSL)_RSA_.*"))
            .toArray(String[]::new));
    return usual;
  }
}
