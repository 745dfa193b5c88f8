import io.hsmbridge.testing.TemporaryHsm;
import java.security.KeyStore;
import java.util.Collections;
import java.util.List;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.runner.JUnitCore;
import org.junit.runner.RunWith;
import org.junit.runners.Parameterized;
import org.testng.TestListenerAdapter;
import org.testng.TestNG;
import org.testng.annotations.DataProvider;

/** Runs test classes that share one HSM and one key, and prints the number of passed tests and the report of each. */
public final class ManyTests {

  private static final int TIMES = 25;

  public static void main(String[] names) throws Exception {
    for (String name : names) {
      try (TemporaryHsm hsm = new TemporaryHsm("--as-aws=false", "--fail-on=never")) {
        SecretKey key = KeyGenerator.getInstance("AES", hsm.provider()).generateKey();
        keys().setKeyEntry("data", key, null, null);
        long passed = run(Class.forName("ManyTests$" + name));
        System.out.println("=== " + name + " " + passed + "\n" + hsm.report());
      }
    }
  }

  private static long run(Class<?> tests) {
    if (tests.getName().contains("Junit4")) {
      var result = JUnitCore.runClasses(tests);
      return result.getRunCount() - result.getFailureCount();
    }

    if (tests.getName().contains("Junit5")) {
      var listener = new SummaryGeneratingListener();
      var request = LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(tests));
      LauncherFactory.create().execute(request.build(), listener);
      return listener.getSummary().getTestsSucceededCount();
    }

    TestListenerAdapter listener = new TestListenerAdapter();
    TestNG testng = new TestNG(false);
    testng.setVerbose(0);
    testng.setTestClasses(new Class<?>[] {tests});
    testng.addListener(listener);
    testng.run();
    return listener.getPassedTests().size();
  }

  private static KeyStore keys() throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    return keys;
  }

  private static void searchAndUse(int times) throws Exception {
    for (int request = 0; request < times; request++) {
      Mac mac = Mac.getInstance("AESCMAC", "CloudHSM");
      mac.init(keys().getKey("data", null));
      mac.doFinal(new byte[1]);
    }
  }

  public static final class Junit5Repeated {
    @BeforeEach
    void setUp() throws Exception {
      searchAndUse(1);
    }

    @RepeatedTest(TIMES)
    void once() throws Exception {
      searchAndUse(1);
    }
  }

  public static final class Junit5Loop {
    @org.junit.jupiter.api.Test
    void loop() {
      Assertions.assertDoesNotThrow(() -> searchAndUse(TIMES));
    }
  }

  @RunWith(Parameterized.class)
  public static final class Junit4Parameterized {
    @Parameterized.Parameter public int times;

    @Parameterized.Parameters
    public static List<Integer> cases() {
      return Collections.nCopies(TIMES, 1);
    }

    @org.junit.Test
    public void once() throws Exception {
      searchAndUse(times);
    }
  }

  public static final class Junit4Loop {
    @org.junit.Test
    public void loop() throws Exception {
      searchAndUse(TIMES);
    }
  }

  public static final class TestngRepeated {
    @DataProvider
    public Object[] cases() {
      return Collections.nCopies(TIMES, 1).toArray();
    }

    @org.testng.annotations.Test(dataProvider = "cases")
    public void withData(int times) throws Exception {
      searchAndUse(times);
    }

    @org.testng.annotations.Test(invocationCount = TIMES)
    public void counted() throws Exception {
      searchAndUse(1);
    }
  }

  public static final class TestngLoop {
    @org.testng.annotations.Test
    public void loop() throws Exception {
      searchAndUse(TIMES);
    }
  }
}
