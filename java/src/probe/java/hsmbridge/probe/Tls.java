package hsmbridge.probe;

import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;

/** Runs a handshake of the JDK's TLS in memory, so that the probe opens no port. */
public final class Tls {

  /** A handshake takes about ten steps at each end. */
  private static final int MAX_STEPS = 100;

  private static final int BUFFER_BYTES = 1 << 17;

  private Tls() {}

  /** Lets a server and a client authenticate each other, both with this key. */
  public static void handshake(String protocol, PrivateKey key, Certificate certificate)
      throws GeneralSecurityException, IOException {
    SSLContext context = contextWith(key, (X509Certificate) certificate);
    SSLEngine client = begin(context, protocol, true);
    SSLEngine server = begin(context, protocol, false);
    ByteBuffer toServer = ByteBuffer.allocate(BUFFER_BYTES);
    ByteBuffer toClient = ByteBuffer.allocate(BUFFER_BYTES);

    for (int steps = 0; isHandshaking(client) || isHandshaking(server); steps++) {
      Trial.require(steps < MAX_STEPS, "the handshake does not end");
      step(client, toClient, toServer);
      step(server, toServer, toClient);
    }

    // These throw unless the other end has proved that it has the key.
    client.getSession().getPeerCertificates();
    server.getSession().getPeerCertificates();
  }

  private static SSLContext contextWith(PrivateKey key, X509Certificate certificate)
      throws GeneralSecurityException, IOException {
    KeyStore trusted = KeyStore.getInstance("PKCS12", "SUN");
    trusted.load(null, null);
    trusted.setCertificateEntry("peer", certificate);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX", "SunJSSE");
    trust.init(trusted);

    SSLContext context = SSLContext.getInstance("TLS", "SunJSSE");
    context.init(new KeyManager[] {new OneKey(key, certificate)}, trust.getTrustManagers(), null);
    return context;
  }

  private static SSLEngine begin(SSLContext context, String protocol, boolean isClient)
      throws SSLException {
    SSLEngine engine = context.createSSLEngine();
    engine.setEnabledProtocols(new String[] {protocol});
    engine.setUseClientMode(isClient);
    engine.setNeedClientAuth(!isClient);
    engine.beginHandshake();
    return engine;
  }

  private static boolean isHandshaking(SSLEngine engine) {
    return engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING;
  }

  private static void step(SSLEngine engine, ByteBuffer incoming, ByteBuffer outgoing)
      throws SSLException {
    switch (engine.getHandshakeStatus()) {
      case NEED_TASK -> engine.getDelegatedTask().run();
      case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), outgoing);
      default -> {
        engine.unwrap(incoming.flip(), ByteBuffer.allocate(BUFFER_BYTES));
        incoming.compact();
      }
    }
  }

  /** The JDK's own key managers would read all keys of the user. */
  private static final class OneKey extends X509ExtendedKeyManager {

    private static final String ALIAS = "probe";

    private final PrivateKey key;
    private final X509Certificate certificate;

    OneKey(PrivateKey key, X509Certificate certificate) {
      this.key = key;
      this.certificate = certificate;
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return key;
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return new X509Certificate[] {certificate};
    }

    @Override
    public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
      return ALIAS;
    }

    @Override
    public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
      return ALIAS;
    }

    @Override
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      return ALIAS;
    }

    @Override
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
      return ALIAS;
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      return new String[] {ALIAS};
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      return new String[] {ALIAS};
    }
  }
}
