import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Collections;
import javax.net.ssl.KeyManager;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/**
 * Replaces Jetty's {@code SslContextFactory.Server}, which searches the HSM in each handshake.
 *
 * <p>Jetty chooses from a copy of the certificates, which each start and reload makes anew. Once it
 * has started, {@link #getKeyStore} returns that copy, which has no keys.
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
}
