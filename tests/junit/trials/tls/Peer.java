import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/** The other end of a connection, which has only software keys. An instance is an HTTPS server. */
final class Peer implements AutoCloseable {
  static final String HOST = "127.0.0.1";
  static final InetSocketAddress ANY_PORT = new InetSocketAddress(HOST, 0);
  static final int PATIENCE_SECONDS = 60;
  static final String REQUEST = "GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n";

  private static final char[] PASSWORD = "software".toCharArray();

  static {
    // Each answer would otherwise wait 40 ms for an acknowledgement.
    System.setProperty("sun.net.httpserver.nodelay", "true");
  }

  private final HttpsServer server;

  /** Starts a server that demands a certificate, and answers with what it has seen. */
  Peer(String protocol) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS", "SunJSSE");
    context.init(keyManagers().getKeyManagers(), trustManagers().getTrustManagers(), null);
    SSLParameters parameters = new SSLParameters(null, new String[] {protocol});
    parameters.setNeedClientAuth(true);

    server = HttpsServer.create(ANY_PORT, 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(context) {
          @Override
          public void configure(HttpsParameters connection) {
            connection.setSSLParameters(parameters);
          }
        });
    server.createContext("/", Peer::answer);
    server.start();
  }

  private static void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = describe(((HttpsExchange) exchange).getSSLSession()).getBytes(US_ASCII);
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  int port() {
    return server.getAddress().getPort();
  }

  URI uri() {
    return URI.create("https://" + HOST + ":" + port() + "/");
  }

  @Override
  public void close() {
    server.stop(0);
  }

  /** Sends a request to a server, and returns what the client has seen. */
  static String call(int port, String protocol) throws Exception {
    return call(port, new SSLParameters(null, new String[] {protocol}));
  }

  /** Does the same with TLS 1.3, and names a host (SNI). */
  static String callAs(String host, int port) throws Exception {
    var parameters = new SSLParameters(null, new String[] {"TLSv1.3"});
    parameters.setServerNames(List.of(new SNIHostName(host)));
    return call(port, parameters);
  }

  /** Lets the stranger stand for everybody whom the JVM's default CAs certify. */
  static <T> T whileJvmTrustsStranger(Callable<T> work) throws Exception {
    KeyStore trusted = KeyStore.getInstance("JKS");
    trusted.load(null, null);
    trusted.setCertificateEntry("stranger", keyStore("stranger").getCertificate("stranger"));
    System.setProperty("javax.net.ssl.trustStore", saved(trusted, "default-cas.jks"));
    try {
      return work.call();
    } finally {
      System.clearProperty("javax.net.ssl.trustStore");
    }
  }

  private static String call(int port, SSLParameters parameters) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS", "SunJSSE");
    context.init(null, trustManagers().getTrustManagers(), null);

    try (var socket = (SSLSocket) context.getSocketFactory().createSocket(HOST, port)) {
      socket.setSoTimeout(PATIENCE_SECONDS * 1000);
      socket.setTcpNoDelay(true);
      socket.setSSLParameters(parameters);
      socket.getOutputStream().write(REQUEST.getBytes(US_ASCII));

      var answer = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
      assertEquals("200", answer.readLine().split(" ")[1]);
      return describe(socket.getSession());
    }
  }

  /** Returns the version of TLS and the subject of the other end, such as "TLSv1.3 CN=rsa". */
  static String describe(SSLSession session) {
    try {
      return session.getProtocol() + " " + session.getPeerPrincipal().getName();
    } catch (SSLPeerUnverifiedException e) {
      return session.getProtocol() + " without a certificate";
    }
  }

  static KeyManagerFactory keyManagers() throws Exception {
    return keyManagers("peer");
  }

  /** Returns the key of the "peer", which both ends trust, or that of a "stranger". */
  static KeyManagerFactory keyManagers(String name) throws Exception {
    var factory = KeyManagerFactory.getInstance("SunX509", "SunJSSE");
    factory.init(keyStore(name), PASSWORD);
    return factory;
  }

  /** Returns the certificates that both ends trust: the two CAs and the peer's own. */
  static KeyStore trustStore() throws Exception {
    KeyStore trusted = KeyStore.getInstance("PKCS12", "SUN");
    trusted.load(null, null);
    trusted.setCertificateEntry("ca", Application.ca());
    trusted.setCertificateEntry("known", Twin.root());
    trusted.setCertificateEntry("peer", keyStore("peer").getCertificate("peer"));
    return trusted;
  }

  /** Returns a JKS file with those certificates, which CloudHSM's keystore cannot read. */
  static String trustStoreFile() throws Exception {
    KeyStore trusted = trustStore();
    KeyStore jks = KeyStore.getInstance("JKS");
    jks.load(null, null);
    for (String alias : Collections.list(trusted.aliases())) {
      jks.setCertificateEntry(alias, trusted.getCertificate(alias));
    }
    return saved(jks, "partners.jks");
  }

  private static String saved(KeyStore jks, String name) throws Exception {
    Path file = Path.of(name).toAbsolutePath();
    try (OutputStream out = Files.newOutputStream(file)) {
      jks.store(out, Application.PASSWORD);
    }
    return file.toString();
  }

  static TrustManagerFactory trustManagers() throws Exception {
    var factory = TrustManagerFactory.getInstance("PKIX", "SunJSSE");
    factory.init(trustStore());
    return factory;
  }

  static KeyStore keyStore(String name) throws Exception {
    File file = new File(name + ".jks");
    if (!file.exists()) {
      keytool(
          ("-genkeypair -alias %1$s -keyalg EC -dname CN=%1$s -ext san=ip:127.0.0.1"
                  + " -keystore %1$s.jks -storetype JKS -storepass software -keypass software")
              .formatted(name));
    }
    return KeyStore.getInstance(file, PASSWORD);
  }

  /** The JDK has no API that makes a certificate. */
  private static void keytool(String arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of(arguments.split(" ")));
    command.add(0, Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.add("-J-XX:TieredStopAtLevel=1");

    Process keytool = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(keytool.getInputStream().readAllBytes(), US_ASCII);
    assertEquals(0, keytool.waitFor(), output);
  }
}
