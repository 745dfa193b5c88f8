import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.junit.AcceptFinding;
import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.junit.FailOn;
import io.hsmbridge.run.OwnServers;
import io.hsmbridge.testing.AwsEndpoint;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.spec.IvParameterSpec;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of programs with their own start-up code, which test_applications.py runs with the file and without it. */
final class Applications {

  /** Logs in, unless the annotation has done so. */
  private static void login(Provider provider, TestHsm hsm) throws Exception {
    if (System.getProperty("HSM_USER") == null) {
      Program.login(provider, hsm.user() + ":" + hsm.password());
    }
  }

  @CloudHsmTest
  static class Servers {
    private static void assertReachesOnly(TestHsm hsm, Object caFile) throws Exception {
      try (var production = new ServerSocket(0, 5, InetAddress.getByName("127.0.0.1"))) {
        Provider provider = Program.connect("127.0.0.1", production.getLocalPort(), caFile);
        login(provider, hsm);
        Program.generate("AES", provider);

        assertEquals(Map.of("generate", 1L), hsm.operations(""));
        production.setSoTimeout(1);
        assertThrows(SocketTimeoutException.class, production::accept);
      }
    }

    @Test
    void withAMissingCa(TestHsm hsm) throws Exception {
      assertReachesOnly(hsm, "/opt/nowhere/customerCA.crt");
    }

    @Test
    void withProductionsCa(TestHsm hsm) throws Exception {
      assertReachesOnly(hsm, Path.of("production.crt").toAbsolutePath());
    }

    @Test
    void withTheCaOfTheTest(TestHsm hsm) throws Exception {
      assertReachesOnly(hsm, hsm.caFile());
    }

    @Test
    void withTheCaOfAContainer(TestHsm hsm) throws Exception {
      Path caFile = Path.of("container.crt").toAbsolutePath();
      OwnServers.add("127.0.0.1", 9, Files.readString(caFile));
      try {
        assertReachesOnly(hsm, caFile);
      } finally {
        OwnServers.remove("127.0.0.1", 9);
      }
    }

    @Test
    void ofAContainerAreDialled() throws Exception {
      Path caFile = Path.of("container.crt").toAbsolutePath();
      OwnServers.add("localhost", 9, Files.readString(caFile));
      try {
        assertThrows(ProviderInitializationException.class, () -> Program.connect("127.0.0.1", 9, caFile));
      } finally {
        OwnServers.remove("localhost", 9);
      }
    }

    @Test
    void withHsmbridgesOwnCaAreDialled() {
      Path caFile = Path.of("container.crt").toAbsolutePath();
      assertThrows(ProviderInitializationException.class, () -> Program.connect("127.0.0.1", 9, caFile));
    }

    @Test
    void ofAnEndpointAreDialled(TestHsm hsm) throws Exception {
      try (AwsEndpoint aws = TemporaryHsm.aws()) {
        AwsEndpoint.ActiveCluster cluster = aws.activeCluster();
        String address = Aws.valueOf("EniIp", Aws.call(aws, "cloudhsm", "BaldrApiService.DescribeClusters", "{}"));
        System.clearProperty("HSM_USER");

        // Only that cluster knows this password.
        Provider provider = Program.connect(address, 2223, cluster.authority());
        Program.login(provider, cluster.user() + ":" + cluster.password());
        assertNotEquals(hsm.password(), cluster.password());
      }
    }
  }

  /** Starts the application before all tests, as Micronaut's extension does. */
  static class Framework implements BeforeAllCallback {
    static Provider provider;

    @Override
    public void beforeAll(ExtensionContext context) throws Exception {
      provider = new CloudHsmProvider();
    }
  }

  @ExtendWith(Framework.class)
  @CloudHsmTest(hsms = 4)
  static class FrameworkFirst {
    @Test
    void hasTheHsmOfTheTest(TestHsm hsm) throws Exception {
      login(Framework.provider, hsm);
      Program.generate("AES", Framework.provider);
      assertEquals(Map.of("generate", 1L), hsm.operations(""));
    }
  }

  @CloudHsmTest
  static class Keeping {
    @Test
    void createsTheProvider(TestHsm hsm) throws Exception {
      login(Program.kept(), hsm);
    }
  }

  /** Each test finds another provider under the name: the annotation's, or that of the test before it. */
  @CloudHsmTest
  static class Registering {
    private static List<Provider> others() {
      return Stream.of(Security.getProviders()).filter(each -> !(each instanceof CloudHsmProvider)).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1, 3, 2, 0, 0})
    void getsItsPosition(int position) throws Exception {
      Provider old = Security.getProvider("CloudHSM");
      int expected = position == 0 ? others().size() + 1 : position;

      Provider provider = Program.startAt(position);

      assertSame(provider, Security.getProviders()[expected - 1]);
      assertEquals(others().size() + 1, Security.getProviders().length);
      assertEquals("CloudHSM", (old == null ? provider : old).getName());
      assertEquals(-1, Security.addProvider(provider));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1})
    void isToldItsPosition(int position) throws Exception {
      assertEquals(position, Security.insertProviderAt(new CloudHsmProvider(), position));
    }

    @Test
    void replacesNothingByCreatingAProvider() throws Exception {
      Provider registered = Security.getProvider("CloudHSM");

      assertSame(registered, Security.getProvider(new CloudHsmProvider().getName()));
    }
  }

  /** Only without the file. */
  @CloudHsmTest
  static class Spying {
    @RepeatedTest(2)
    void registersAProxy(Provider ofAnnotation) throws Exception {
      assertSame(ofAnnotation, Security.getProvider("CloudHSM"));
      Provider own = new CloudHsmProvider();
      Provider proxy =
          new Provider("proxy", "1", "It passes calls on, as a spy of Mockito does") {
            private static final long serialVersionUID = 1;

            @Override
            public String getName() {
              return own.getName();
            }
          };

      assertEquals(1, Security.insertProviderAt(proxy, 1));
    }
  }

  @CloudHsmTest
  static class FirstForAll {
    @RepeatedTest(2)
    void encryptsTooMuch(TestHsm hsm) throws Exception {
      login(Program.startAt(1), hsm);

      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      cipher.init(Cipher.ENCRYPT_MODE, KeyGenerator.getInstance("AES").generateKey());
      cipher.doFinal(new byte[20_000]);
    }
  }

  @CloudHsmTest(clusterMode = "fips")
  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class Straying {
    @Test
    void generatesTripleDes() throws Exception {
      Program.generate("DESede", Program.kept());
    }

    @Test
    void swallowsTheRefusal() throws Exception {
      Program.swallowRefusal(Program.kept());
    }

    @Test
    void usesItsOwn(Provider provider) throws Exception {
      Program.generate("AES", provider);
    }
  }

  @CloudHsmTest(clusterMode = "fips")
  static class InFipsMode {
    @Test
    @CloudHsmTest(failOn = FailOn.FAILS)
    void onlySetsTheLevel(Provider provider) throws Exception {
      Program.generate("DESede", provider);
    }
  }

  @CloudHsmTest
  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class WithKms {
    private static final AwsEndpoint AWS = TemporaryHsm.aws();

    @Test
    void causesAFinding() throws Exception {
      Aws.prepareImport(AWS);
    }

    @Test
    void hasItsOwnEndpoint() throws Exception {
      try (AwsEndpoint aws = TemporaryHsm.aws()) {
        Aws.prepareImport(aws);
      }
    }

    @Test
    @AcceptFinding(name = "rsa-aes-for-secrets", reason = "Only in tests")
    void accepts() throws Exception {
      Aws.prepareImport(AWS);
      try (AwsEndpoint aws = TemporaryHsm.aws()) {
        Aws.prepareImport(aws);
      }
    }

    @Test
    void onlyCreatesAKey() throws Exception {
      Aws.call(AWS, "kms", "TrentService.CreateKey", "{}");
    }
  }

  @CloudHsmTest(twin = "twin.json")
  static class Pkcs11 {
    @Test
    void reachesTheHsm(TestHsm hsm) throws Exception {
      Provider provider =
          Security.getProvider("SunPKCS11").configure("--name=HSM\nlibrary=" + hsm.pkcs11Library());
      KeyStore keys = KeyStore.getInstance("PKCS11", provider);
      keys.load(null, (hsm.user() + ":" + hsm.password()).toCharArray());

      Cipher cipher = Cipher.getInstance("AES/CBC/NoPadding", provider);
      cipher.init(Cipher.ENCRYPT_MODE, keys.getKey("data", null), new IvParameterSpec(new byte[16]));
      cipher.doFinal(new byte[16]);

      assertEquals(Map.of("encrypt", 1L), hsm.operations("data"));
    }
  }

  @CloudHsmTest
  static class Switches {
    @Test
    @CloudHsmTest(configureJce = "--enable-ecdh-without-kdf")
    void areOn(TestHsm hsm) throws Exception {
      Security.addProvider(hsm.provider());
      assertEquals(32, Program.agree());
    }

    @Test
    void areOff(TestHsm hsm) throws Exception {
      Security.addProvider(hsm.provider());
      Program.agree();
    }
  }

  /** Only without the file. */
  @CloudHsmTest(hsms = 5)
  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class InTheWay {
    @Test
    void logsIn(TestHsm hsm) throws Exception {
      Program.start(hsm.user() + ":" + hsm.password());
    }

    @Test
    void putsItsProviderFirst() throws Exception {
      assertSame(Program.startAt(1), Security.getProviders()[0]);
    }

    @Test
    void seesTheProviderLastAgain() {
      assertEquals("SUN", Security.getProviders()[0].getName());
    }

    @RepeatedTest(2)
    void startsInAStaticInitializer() {
      assertSame(First.PROVIDER, Security.getProviders()[0]);
    }
  }

  private static final class First {
    static final Provider PROVIDER = start();

    private static Provider start() {
      try {
        return Program.startAt(1);
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }
  }

  /** Only without the file. */
  @CloudHsmTest(hsms = 5)
  static class AfterTheStaticInitializer {
    @Test
    void seesTheProviderLastAgain() {
      assertEquals("SUN", Security.getProviders()[0].getName());
    }
  }

  /** Only without the file. */
  @CloudHsmTest(clusterMode = "fips")
  static class Replacing {
    @Test
    @CloudHsmTest
    void hasTheDefaultCluster(Provider provider) throws Exception {
      Program.generate("DESede", provider);
    }
  }

  /** Only without the file. */
  @CloudHsmTest
  static class InitializedEarly {
    @RegisterExtension static final BeforeAllCallback OTHER = context -> {};

    private static final Exception REFUSAL =
        assertThrows(Exception.class, () -> Program.connect("127.0.0.1", 9, "/nowhere.crt"));

    @Test
    void hasNotDialled() {
      assertTrue(REFUSAL.getMessage().startsWith("This provider is created before @CloudHsmTest"));
    }
  }

  /** Only without the file. */
  static class WithoutAnnotation {
    @Test
    void createsAProvider() throws Exception {
      new CloudHsmProvider();
    }

    @Test
    void assertsForItself() throws Exception {
      try (TemporaryHsm hsm = new TemporaryHsm()) {
        Provider remote = Program.connect(hsm.host(), hsm.port(), hsm.caFile());
        Program.generate("AES", remote);
        hsm.assertNoFindings();

        Program.swallowRefusal(remote);
        var error = assertThrows(AssertionError.class, TestHsm.current()::assertNoFindings);
        assertTrue(error.getMessage().contains("(ecdsa-p1363)"));
      }
    }
  }
}
