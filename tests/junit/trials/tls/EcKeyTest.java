import java.security.Security;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The uses that work with an RSA key, with EC keys. None of them can name a provider. */
class EcKeyTest {

  @BeforeAll
  static void addProvider() {
    Security.addProvider(Application.HSM);
  }

  @Test
  void tomcat() throws Exception {
    tryEachCurve(TomcatTest::serve);
  }

  @Test
  void jetty() throws Exception {
    Handshake.tryWith("ec", JettyTest::serveOnce);
    Handshake.tryWith("ec", handshake -> JettyTest.serve(handshake, new HsmSslContextFactory(), 1));
  }

  @Test
  void apacheClient() throws Exception {
    Handshake.tryWith("ec", ApacheClientTest::call);
  }

  @Test
  void jdkClient() throws Exception {
    tryEachCurve(handshake -> JdkClientTest.call(handshake, handshake.keyManagers()));
  }

  @Test
  void nettyWithBoringSsl() throws Exception {
    NettyTest.serveAndCallWithKey("ec");
  }

  @Test
  void nettyWithJdk() throws Exception {
    Handshake.tryWith("ec", NettyRemedyTest::serve);
    Handshake.tryWith("ec", NettyRemedyTest::call);
  }

  @Test
  void grpcWithJdk() throws Exception {
    Handshake.tryWith("ec", GrpcRemedyTest::serve);
    Handshake.tryWith("ec", GrpcRemedyTest::call);
  }

  /** TLS 1.3 has another hash for each curve, and so asks for another Signature. */
  private static void tryEachCurve(Handshake.Use use) throws Exception {
    for (String label : List.of("ec", "ec384", "ec521")) {
      Handshake.tryWith(label, use);
    }
  }
}
