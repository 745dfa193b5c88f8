import static org.junit.jupiter.api.Assertions.assertEquals;

import io.hsmbridge.testing.TestHsm;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The same code in a JVM with preferred.security. The peer has an EC key in software. */
class PreferredProviderTest extends EcKeyTest {

  @Test
  void leavesSoftwareKeysToTheJdk() throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("EC").generateKeyPair();
    Signature signer = Signature.getInstance("SHA384withECDSA");
    signer.initSign(pair.getPrivate());

    assertEquals("SunEC", signer.getProvider().getName());
  }

  @Test
  void leavesCertificatesToTheJdk() throws Exception {
    Signature verifier = Signature.getInstance("SHA256withECDSA");
    verifier.initVerify(Application.certificate("ec"));

    assertEquals("SunEC", verifier.getProvider().getName());
  }

  /** The JDK then keeps that provider, whichever key follows. */
  @Test
  void choosesCloudHsmIfAskedBeforeTheKeyIsKnown() throws Exception {
    assertEquals("CloudHSM", Signature.getInstance("SHA256withECDSA").getProvider().getName());
  }

  @Test
  void actsAsWithKeyInSoftware() throws Exception {
    Conduct inHsm = NettyRemedyTest.withServer(Twin.EC.inHsm(), Conduct::ofServer);

    assertEquals(NettyRemedyTest.withServer(Twin.EC.inSoftware(), Conduct::ofServer), inHsm);
    inHsm.assertAcceptsOnlyPeer("h2", Twin.EC);
  }

  @Test
  void bearsLoad() throws Exception {
    NettyRemedyTest.withServer(Twin.EC.inHsm(), Conduct::assertBearsLoad);
  }

  @Test
  void signsOnceForEachHandshake() throws Exception {
    Handshake.tryWith("ec", TomcatTest::serve);

    assertEquals(Map.of("sign", 2L), TestHsm.current().operations("ec"));
  }
}
