import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.function.Predicate.not;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.security.Principal;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.eclipse.jetty.util.ssl.SslContextFactory.X509ExtendedKeyManagerWrapper;

/**
 * What the other end sees of a server or a client with mutual TLS.
 *
 * @param accepted for each version of TLS and each other end that gets a connection: the protocol
 *     of ALPN and the chain that it sees
 * @param suites those of {@link #SUITES} with which the peer gets a connection
 */
record Conduct(Map<String, String> accepted, List<String> suites) {
  /** What a team has chosen. Each library has more by default. */
  static final List<String> CHOSEN_SUITES =
      List.of(
          "TLS_AES_128_GCM_SHA256",
          "TLS_AES_256_GCM_SHA384",
          "TLS_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384");

  static final String RSA_KEY_EXCHANGE = "TLS_RSA_WITH_AES_128_GCM_SHA256";

  static final List<String> SUITES =
      List.of(
          "TLS_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          RSA_KEY_EXCHANGE);

  private static final List<String> VERSIONS = List.of("TLSv1.3", "TLSv1.2");
  private static final String REQUEST = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";
  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";

  /** Begins a connection, and returns what ends it. */
  interface Client {
    Runnable connect(int port) throws Exception;
  }

  /** One end of a connection. It returns what it has seen, or null if there was no connection. */
  private interface End {
    String meet(SSLContext context, SSLParameters parameters) throws Exception;
  }

  /** Calls a server as the peer, as a stranger, and without a certificate. */
  static Conduct ofServer(int port) throws Exception {
    return of(
        (context, parameters) -> call(port, context, parameters),
        Map.of(
            "peer", context(Peer.keyManagers()),
            "stranger", context(Peer.keyManagers("stranger")),
            "anybody", context(null)));
  }

  /** Answers a client as the peer, as a stranger, and with another host's certificate. */
  static Conduct ofClient(Client client) throws Exception {
    return of(
        (context, parameters) -> answer(client, context, parameters),
        Map.of(
            "peer", context(Peer.keyManagers()),
            "stranger", context(Peer.keyManagers("stranger")),
            "other host", context(Twin.RSA.inSoftware())));
  }

  /** Fails unless only the peer gets a connection, and sees this protocol and the whole chain. */
  void assertAcceptsOnlyPeer(String protocol, Twin twin) {
    String seen = protocol + " CN=" + twin.label() + ", CN=Known Issuing, CN=Known Root";
    assertEquals(Map.of("TLSv1.3 peer", seen, "TLSv1.2 peer", seen), accepted);
  }

  /** Fails unless this server has the suites of the usual one, but none with RSA key exchange. */
  void assertLacksOnlyRsaKeyExchange(Conduct usual) {
    assertTrue(usual.suites.contains(RSA_KEY_EXCHANGE));
    assertEquals(usual.suites.stream().filter(not(RSA_KEY_EXCHANGE::equals)).toList(), suites);
  }

  /** Returns whether a client with these keys gets a connection. All versions of TLS must agree. */
  static boolean admits(int port, KeyManagerFactory keys) throws Exception {
    boolean isAdmitted = call(port, context(keys), allowing("TLSv1.3")) != null;
    assertEquals(isAdmitted, call(port, context(keys), allowing("TLSv1.2")) != null, "TLS 1.2");
    return isAdmitted;
  }

  /** Lets a hundred clients call a server with mutual TLS, of which some are strangers. */
  static Void assertBearsLoad(int port) throws Exception {
    KeyManagerFactory peer = Peer.keyManagers();
    KeyManagerFactory stranger = Peer.keyManagers("stranger");
    TrustManager[] trust = Peer.trustManagers().getTrustManagers();

    Load.assertLeavesNoKey(
        i -> {
          boolean isPeer = i % 5 != 0;
          // A new context has no session to resume, so the HSM signs each time.
          SSLContext context = context(isPeer ? peer : stranger, trust);
          assertEquals(isPeer, call(port, context, allowing(VERSIONS.get(i % 2))) != null);
        });
    return null;
  }

  /** Returns whether a server agrees to a second handshake on one connection. */
  static boolean renegotiates(int port) throws Exception {
    var hasAgreed = new AtomicBoolean();
    SSLContext context = context(Peer.keyManagers());

    try (var socket = (SSLSocket) context.getSocketFactory().createSocket(Peer.HOST, port)) {
      shakeHands(socket, allowing("TLSv1.2"));
      socket.getSession().invalidate();
      socket.addHandshakeCompletedListener(
          event -> {
            hasAgreed.set(true);
            close(socket);
          });

      try {
        // Only reading carries the second handshake on.
        socket.startHandshake();
        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
      } catch (SSLException | SocketException ended) {
        return hasAgreed.get();
      }
    }
    return hasAgreed.get();
  }

  /** The same for Tomcat, which sends its part of a handshake only along with an answer. */
  static boolean renegotiatesDuringRequests(int port) throws Exception {
    try (var socket = (SSLSocket) context(null).getSocketFactory().createSocket(Peer.HOST, port)) {
      shakeHands(socket, allowing("TLSv1.2"));
      SSLSession first = socket.getSession();
      first.invalidate();

      try {
        socket.startHandshake();
        for (int i = 0; i < 10 && socket.getSession() == first; i++) {
          socket.getOutputStream().write(REQUEST.getBytes(US_ASCII));
          socket.getInputStream().read(new byte[1024]);
        }
        return socket.getSession() != first;
      } catch (SSLException | SocketException refused) {
        return false;
      }
    }
  }

  /** Returns whether a server agrees to a suite of TLS 1.2. */
  static boolean agreesTo(String suite, int port) throws Exception {
    SSLParameters parameters = allowing("TLSv1.2");
    parameters.setCipherSuites(new String[] {suite});

    try (var socket = (SSLSocket) context(null).getSocketFactory().createSocket(Peer.HOST, port)) {
      shakeHands(socket, parameters);
      return true;
    } catch (SSLException | SocketException refused) {
      return false;
    }
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Conduct of(End end, Map<String, SSLContext> others) throws Exception {
    Map<String, String> accepted = new TreeMap<>();
    for (String version : VERSIONS) {
      for (var other : others.entrySet()) {
        String seen = end.meet(other.getValue(), allowing(version));
        if (seen != null) {
          accepted.put(version + " " + other.getKey(), seen);
        }
      }
    }

    List<String> suites = new ArrayList<>();
    for (String suite : SUITES) {
      SSLParameters parameters = allowing(suite.contains("_WITH_") ? "TLSv1.2" : "TLSv1.3");
      parameters.setCipherSuites(new String[] {suite});
      if (end.meet(others.get("peer"), parameters) != null) {
        suites.add(suite);
      }
    }
    return new Conduct(accepted, suites);
  }

  private static SSLParameters allowing(String version) {
    var parameters = new SSLParameters(null, new String[] {version});
    parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
    return parameters;
  }

  private static String call(int port, SSLContext context, SSLParameters parameters)
      throws IOException {
    try (var socket = (SSLSocket) context.getSocketFactory().createSocket(Peer.HOST, port)) {
      shakeHands(socket, parameters);

      // In TLS 1.3, only the answer shows that the server has admitted the client.
      String request = socket.getApplicationProtocol().equals("h2") ? PREFACE : REQUEST;
      socket.getOutputStream().write(request.getBytes(US_ASCII));
      return socket.getInputStream().read() < 0 ? null : seenOn(socket);
    } catch (SSLException | SocketException refused) {
      return null;
    }
  }

  private static String answer(Client client, SSLContext context, SSLParameters parameters)
      throws Exception {
    parameters.setNeedClientAuth(true);
    try (ServerSocket listener =
        context.getServerSocketFactory().createServerSocket(0, 1, Peer.ANY_PORT.getAddress())) {
      listener.setSoTimeout(Peer.PATIENCE_SECONDS * 1000);
      Runnable end = client.connect(listener.getLocalPort());

      try (var socket = (SSLSocket) listener.accept()) {
        shakeHands(socket, parameters);
        return seenOn(socket);
      } catch (SSLException | SocketException refused) {
        return null;
      } finally {
        end.run();
      }
    }
  }

  private static void shakeHands(SSLSocket socket, SSLParameters parameters) throws IOException {
    socket.setSoTimeout(Peer.PATIENCE_SECONDS * 1000);
    socket.setTcpNoDelay(true);
    socket.setSSLParameters(parameters);
    socket.startHandshake();
  }

  private static String seenOn(SSLSocket socket) throws IOException {
    String chain =
        Arrays.stream(socket.getSession().getPeerCertificates())
            .map(each -> ((X509Certificate) each).getSubjectX500Principal().getName())
            .collect(joining(", "));
    String protocol = socket.getApplicationProtocol();
    return (protocol.isEmpty() ? "no ALPN" : protocol) + " " + chain;
  }

  private static SSLContext context(KeyManagerFactory keys) throws Exception {
    return context(keys, Peer.trustManagers().getTrustManagers());
  }

  private static SSLContext context(KeyManagerFactory keys, TrustManager[] trust) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS", "SunJSSE");
    context.init(keys == null ? null : new KeyManager[] {insisting(keys)}, trust, null);
    return context;
  }

  /** A client would otherwise keep back a certificate whose issuer the server has not named. */
  private static KeyManager insisting(KeyManagerFactory keys) {
    return new X509ExtendedKeyManagerWrapper((X509ExtendedKeyManager) keys.getKeyManagers()[0]) {
      @Override
      public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
        return super.chooseClientAlias(types, null, socket);
      }
    };
  }
}
