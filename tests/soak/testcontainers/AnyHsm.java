import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import io.hsmbridge.testcontainers.HsmBridgeContainer;
import io.hsmbridge.testing.Drill;
import io.hsmbridge.testing.Outcome;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Security;
import java.util.concurrent.atomic.AtomicInteger;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What every TestHsm does. The properties "image" and "twin" name the image, and a twin with the key "orders". */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class AnyHsm<T extends TestHsm & AutoCloseable> {

  private static final String TWIN = System.getProperty("twin");
  private static final String ACCEPTED = "--accept=key-lost-its-copy=A drill loses one of two HSMs";

  static class Temporary extends AnyHsm<TemporaryHsm> {
    @Override
    TemporaryHsm start() {
      return new TemporaryHsm("--twin", TWIN, ACCEPTED);
    }
  }

  static class Container extends AnyHsm<HsmBridgeContainer> {
    @Override
    HsmBridgeContainer start() {
      HsmBridgeContainer container = new HsmBridgeContainer(System.getProperty("image"));
      container.withTwin(Path.of(TWIN)).withFindings(ACCEPTED).start();
      return container;
    }
  }

  private T hsm;

  abstract T start();

  @BeforeAll
  void connect() {
    hsm = start();
    hsm.provider();
  }

  @BeforeEach
  void reset() {
    hsm.reset();
  }

  @AfterAll
  void closingLeavesTheJvmAsItWas() throws Exception {
    hsm.close();

    assertNull(Security.getProvider("CloudHSM"));
    assertNull(System.getProperty("HSM_PASSWORD"));
    assertThrows(IllegalStateException.class, hsm::reset);
  }

  @Test
  void providerIsRegistered() {
    assertSame(hsm.provider(), Security.getProvider("CloudHSM"));
  }

  @Test
  void providersOfTheProgramGetTheSameHsm() throws Exception {
    newKey("shared");

    KeyStore keys = KeyStore.getInstance("CloudHSM", new CloudHsmProvider());
    keys.load(null, null);

    assertNotNull(keys.getKey("shared", null));
    assertEquals(hsm.user(), System.getProperty("HSM_USER"));
    assertEquals(hsm.password(), System.getProperty("HSM_PASSWORD"));
  }

  @Test
  void resetRemovesNewKeys() throws Exception {
    SecretKey key = newKey("new");

    hsm.reset();

    assertNull(find("new"));
    assertThrows(Exception.class, () -> sign(key));
  }

  @Test
  void resetBringsBackTheKeysOfTheTwin() throws Exception {
    byte[] before = encrypt(find("orders"));
    find("orders").destroy();
    assertNull(find("orders"));

    hsm.reset();

    assertArrayEquals(before, encrypt(find("orders")));
  }

  @Test
  void faultLastsUntilItIsCleared() throws Exception {
    SecretKey key = newKey("mac");

    hsm.fault("--fail", "sign");
    assertThrows(RuntimeException.class, () -> sign(key));

    hsm.fault("--clear");
    sign(key);
  }

  @Test
  void resetEndsAnOutage() throws Exception {
    hsm.fault("--unreachable");
    assertThrows(Exception.class, () -> newKey("during"));

    hsm.reset();

    sign(newKey("after"));
  }

  @Test
  void wrongFaultIsRefused() {
    Exception refusal = assertThrows(IllegalArgumentException.class, () -> hsm.fault("--bored"));

    assertTrue(refusal.getMessage().contains("--bored"), refusal.getMessage());
  }

  @ParameterizedTest
  @EnumSource(names = {"LOSE_HSM", "REPLACE_HSM"})
  void tokenKeySurvivesTheLossOfEachHsm(Drill drill) throws Exception {
    SecretKey key = newKey("mac");

    Outcome outcome = hsm.drill(drill, () -> sign(key));

    assertEquals(6, outcome.succeeded(), outcome.toString());
    assertTrue(outcome.survived(), outcome.toString());
  }

  @Test
  void throttlingReachesTheProgram() throws Exception {
    SecretKey key = newKey("mac");

    Outcome outcome = hsm.drill(Drill.THROTTLE, () -> sign(key));

    assertFalse(outcome.survived(), outcome.toString());
    assertTrue(outcome.recovered(), outcome.toString());
  }

  @Test
  void refusedLoginsAreCounted() {
    Outcome outcome = hsm.drill(Drill.REFUSE_LOGIN, CloudHsmProvider::new);

    assertEquals(5, outcome.logins(), outcome.toString());
    assertFalse(outcome.recovered(), outcome.toString());
  }

  @Test
  void drillThatTheProgramNeverMeetsFails() {
    Error failure = assertThrows(AssertionError.class, () -> hsm.drill(Drill.THROTTLE, () -> {}));

    assertTrue(failure.getMessage().contains("never met"), failure.getMessage());
  }

  @Test
  void errorOfTheProgramEndsTheDrillAndItsFault() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    Drill.Program failing = () -> assertEquals(1, calls.incrementAndGet());

    assertThrows(AssertionError.class, () -> hsm.drill(Drill.THROTTLE, failing));

    assertEquals(2, calls.get());
    sign(newKey("after"));
  }

  @Test
  void reportCoversTheTimeBeforeAReset() throws Exception {
    encrypt(find("orders"));

    hsm.reset();

    assertTrue(hsm.report().contains("encrypt"), hsm.report());
  }

  @Test
  void addressAndCaLeadToIt() throws Exception {
    newKey("remote");
    var server = CloudHsmServer.builder().withHostIP(hsm.host()).withPort(hsm.port()).build();
    var cluster = CloudHsmCluster.builder().withHsmCAFilePath(hsm.caFile().toString()).withServer(server).build();

    var provider = new CloudHsmProvider(CloudHsmProviderConfig.builder().withCluster(cluster).build());

    KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
    keys.load(null, null);
    assertNotNull(keys.getKey("remote", null));
    assertEquals(24, hsm.adminPassword().length());
  }

  @Test
  void findingFailsTheAssertion() {
    assertThrows(Exception.class, () -> Mac.getInstance("HmacMD5", hsm.provider()));

    Error failure = assertThrows(AssertionError.class, hsm::assertNoFindings);

    assertTrue(failure.getMessage().contains("unsupported-algorithm"), failure.getMessage());
  }

  private SecretKey newKey(String label) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("GenericSecret", hsm.provider());
    generator.init(
        new KeyAttributesMapBuilder()
            .put(KeyAttribute.LABEL, label)
            .put(KeyAttribute.SIZE, 256)
            .put(KeyAttribute.TOKEN, true)
            .build());
    return generator.generateKey();
  }

  private SecretKey find(String label) throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM", hsm.provider());
    keys.load(null, null);
    return (SecretKey) keys.getKey(label, null);
  }

  private void sign(SecretKey key) throws Exception {
    Mac mac = Mac.getInstance("HmacSHA256", hsm.provider());
    mac.init(key);
    mac.doFinal(new byte[1]);
  }

  private byte[] encrypt(SecretKey key) throws Exception {
    Cipher cipher = Cipher.getInstance("AES/CBC/NoPadding", hsm.provider());
    cipher.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(new byte[16]));
    return cipher.doFinal(new byte[16]);
  }
}
