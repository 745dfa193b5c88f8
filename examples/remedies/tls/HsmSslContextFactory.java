import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Collections;
import javax.net.ssl.KeyManager;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/** Lets Jetty choose from a copy of the certificates, which each start and reload makes anew. */
class HsmSslContextFactory extends SslContextFactory.Server {
  private volatile KeyStore certificates;

  @Override
  protected KeyManager[] getKeyManagers(KeyStore keys) throws Exception {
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
    return isStarted() ? certificates : super.getKeyStore();
  }
}
