import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** The end of another program, such as a verifier. The output has both of its streams. */
record Ran(int exitCode, String output) {
  static Ran command(Object... words) throws IOException, InterruptedException {
    var builder = new ProcessBuilder(Arrays.stream(words).map(Object::toString).toList());
    Process process = builder.redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Ran(process.waitFor(), output);
  }

  Ran assertSucceeded(String... parts) {
    assertEquals(0, exitCode, output);
    return assertPrinted(parts);
  }

  Ran assertFailed(String... parts) {
    assertNotEquals(0, exitCode, output);
    return assertPrinted(parts);
  }

  Ran assertPrinted(String... parts) {
    for (String part : parts) {
      assertTrue(output.contains(part), "No '" + part + "' in: " + output);
    }
    return this;
  }
}
