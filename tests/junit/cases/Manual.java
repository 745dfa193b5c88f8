import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.junit.AcceptFinding;
import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.junit.ExpectFinding;
import io.hsmbridge.testing.AwsEndpoint;
import io.hsmbridge.testing.Drill;
import io.hsmbridge.testing.Outcome;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.net.URI;
import java.security.Key;
import java.security.KeyStore;
import java.security.NoSuchAlgorithmException;
import java.security.Security;
import java.security.Signature;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

// The snippets of docs/testing/junit.md and docs/testing/drills.md.

@CloudHsmTest
class ReceiptsTest {
  @Test
  @AcceptFinding(name = "search-for-each-operation", reason = "Ten requests a day")
  void signsManyOrders() throws Exception {
    App.searchEachTime();
  }

  @Test
  @ExpectFinding(name = "ecdsa-p1363", reason = "The signer probes for it")
  void lacksP1363() {
    assertThrows(
        NoSuchAlgorithmException.class,
        () -> Signature.getInstance("SHA256withECDSAinP1363Format", "CloudHSM"));
  }
}

@TestMethodOrder(MethodOrderer.MethodName.class)
@CloudHsmTest(clusterMode = "fips", hsms = 3, twin = "src/test/production")
class PaymentsTest {
  @Test
  void isLoggedInAsTheOwnerOfMostKeys(TestHsm hsm) throws Exception {
    assertEquals("web", hsm.user());
    assertNull(App.keys().getKey("nightly", null));
  }

  @Test
  void runsAsAnotherUser() throws Exception {
    System.setProperty("HSM_USER", "batch");
    Security.removeProvider("CloudHSM");
    Security.addProvider(new CloudHsmProvider());

    assertNotNull(App.keys().getKey("nightly", null));
  }

  @Test
  void startsAsTheFirstUserAgain() throws Exception {
    assertEquals("web", System.getProperty("HSM_USER"));
    assertNull(App.keys().getKey("nightly", null));
  }
}

class WithoutTheExtensionTest {
  @Test
  void hasNoKeys() throws Exception {
    try (TemporaryHsm hsm = new TemporaryHsm()) {
      KeyStore keys = KeyStore.getInstance("CloudHSM", hsm.provider());
      keys.load(null, null);
      assertEquals(0, keys.size());
    }
  }

  @Test
  void hasAnAws() {
    try (AwsEndpoint aws = TemporaryHsm.aws()) {
      URI endpoint = aws.url();
      String clusterId = aws.activeCluster("--mode", "fips").identifier();

      assertEquals("http", endpoint.getScheme());
      assertTrue(clusterId.startsWith("cluster-"));
    }
  }
}

@CloudHsmTest(hsms = 3)
class FaultsTest {
  private static final byte[] DATA = new byte[1];

  private record Service(Key key) {
    byte[] sign(byte[] data) throws Exception {
      return App.use(key);
    }
  }

  private Service service;

  @BeforeEach
  void create() {
    service = new Service(App.create("orders"));
  }

  /** Fails, because the service does not retry. */
  @Test
  void isThrottled(TestHsm hsm) {
    Outcome outcome = hsm.drill(Drill.THROTTLE, () -> service.sign(DATA));
    assertTrue(outcome.survived(), outcome::toString);
  }

  @Test
  void signsInTheHsm(TestHsm hsm) throws Exception {
    service.sign(DATA);
    assertEquals(Map.of("generate", 1L, "sign", 1L), hsm.operations("orders"));
  }

  @Test
  void meetsABusyHsm(TestHsm hsm) throws Exception {
    hsm.fault("--busy");
    assertThrows(InternalException.class, () -> service.sign(DATA));

    hsm.fault("--clear");
    service.sign(DATA);
  }
}
