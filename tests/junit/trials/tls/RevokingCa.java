import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.tomcat.util.net.SSLHostConfig;

/** A CA of OpenSSL with an OCSP responder, a revocation list, and two clients: one is revoked. */
final class RevokingCa implements AutoCloseable {
  private static final String SCRIPT =
      """
      printf '[ca]\\ndefault_ca=c\\n[c]\\ndatabase=index\\ndefault_md=sha256\\n' >ca.cnf
      touch index
      new='req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 1'
      openssl $new -subj /CN=clients -keyout ca.key -out ca.pem
      ca='ca -config ca.cnf -cert ca.pem -keyfile ca.key'

      for name in good revoked; do
        openssl $new -subj /CN=$name -keyout $name.key -out $name.pem -CA ca.pem -CAkey ca.key \\
          -addext basicConstraints=CA:FALSE -addext "authorityInfoAccess=OCSP;URI:http://%s:%d/"
        openssl pkcs12 -export -in $name.pem -inkey $name.key -passout pass:changeit -out $name.p12
      done
      openssl $ca -valid good.pem
      openssl $ca -revoke revoked.pem

      openssl $ca -gencrl -crldays 1 -out revoked.crl
      """;

  private final Path folder = Files.createTempDirectory(Path.of("").toAbsolutePath(), "ca");
  private final HttpServer responder = HttpServer.create(Peer.ANY_PORT, 0);

  RevokingCa() throws Exception {
    run(SCRIPT.formatted(Peer.HOST, responder.getAddress().getPort()));
    responder.createContext("/", this::answer);
    responder.start();
  }

  String file(String name) {
    return folder.resolve(name).toString();
  }

  /** Lets the host demand a certificate of this CA, and returns it. */
  SSLHostConfig trustedBy(SSLHostConfig host) throws Exception {
    KeyStore trusted = KeyStore.getInstance("JKS");
    trusted.load(null, null);
    try (InputStream in = Files.newInputStream(folder.resolve("ca.pem"))) {
      var certificate = CertificateFactory.getInstance("X.509").generateCertificate(in);
      trusted.setCertificateEntry("clients", certificate);
    }

    host.setCertificateVerification("required");
    host.setTrustStore(trusted);
    return host;
  }

  /** Returns the clients that get a connection. */
  Set<String> admitted(int port) throws Exception {
    Set<String> admitted = new HashSet<>();
    for (String name : List.of("good", "revoked")) {
      KeyStore keys = KeyStore.getInstance(new File(file(name + ".p12")), Application.PASSWORD);
      if (Conduct.admits(port, Twin.keyManagers("SunX509", keys))) {
        admitted.add(name);
      }
    }
    return admitted;
  }

  /** OpenSSL's own responder would listen on all addresses. RFC 6960, A.1, has the two methods. */
  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] request =
          exchange.getRequestMethod().equals("POST")
              ? exchange.getRequestBody().readAllBytes()
              : Base64.getDecoder().decode(exchange.getRequestURI().getPath().substring(1));
      Files.write(folder.resolve("request"), request);
      run(
          "openssl ocsp -index index -CA ca.pem -rsigner ca.pem -rkey ca.key -ndays 1"
              + " -reqin request -respout response");

      byte[] response = Files.readAllBytes(folder.resolve("response"));
      exchange.getResponseHeaders().set("Content-Type", "application/ocsp-response");
      exchange.sendResponseHeaders(200, response.length);
      exchange.getResponseBody().write(response);
    }
  }

  private void run(String script) throws IOException {
    var builder = new ProcessBuilder("sh", "-ec", script);
    Process shell = builder.directory(folder.toFile()).redirectErrorStream(true).start();
    String output = new String(shell.getInputStream().readAllBytes(), US_ASCII);
    assertEquals(0, shell.onExit().join().exitValue(), output);
  }

  @Override
  public void close() {
    responder.stop(0);
  }
}
