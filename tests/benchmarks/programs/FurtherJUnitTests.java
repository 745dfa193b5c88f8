import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.hsmbridge.junit.CloudHsmTest;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.security.Provider;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs a class with a first test and as many further ones as each line of the input says. */
public final class FurtherJUnitTests {

  private static int tests;
  private static long began;
  private static long ended;

  @CloudHsmTest
  static class Empty {
    static IntStream runs() {
      return IntStream.rangeClosed(0, tests);
    }

    @ParameterizedTest
    @MethodSource("runs")
    void signs(int run, Provider provider) throws Exception {
      FurtherTests.sign(provider);
      ended = System.nanoTime();
      if (run == 0) {
        began = ended;
      }
    }
  }

  @CloudHsmTest(twin = "twin.json")
  static class Twin extends Empty {}

  public static void main(String[] names) throws Exception {
    var selector = selectClass("FurtherJUnitTests$" + names[0]);
    var request = LauncherDiscoveryRequestBuilder.request().selectors(selector).build();
    var launcher = LauncherFactory.create();

    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      tests = Integer.parseInt(line);
      var results = new SummaryGeneratingListener();

      launcher.execute(request, results);

      if (results.getSummary().getTestsSucceededCount() != 1 + tests) {
        throw new AssertionError(results.getSummary().getFailures().get(0).getException());
      }
      System.out.println("seconds " + (ended - began) / 1e9);
    }
  }
}
