package io.hsmbridge.testcontainers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.hsmbridge.engine.Release;
import java.io.IOException;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ContainerControlTest {

  /** The constructor must not throw: a container that needs no control still starts. */
  private static String refusal(Consumer<FakeEngine> command) {
    ContainerControl control = new ContainerControl(new FakeEngine(command).client(), "id");
    return assertThrows(IllegalStateException.class, control::requests).getMessage();
  }

  @Test
  void requestsNameTheClusterOfTheGreeting() throws IOException {
    String greeting = "{\"cluster\": \"cluster-a\", \"protocol\": " + Release.PROTOCOL + "}\n";
    FakeEngine engine = new FakeEngine(each -> each.print(greeting + "{}\n"));

    new ContainerControl(engine.client(), "id").requests().reset();

    assertEquals("cluster-a reset\n", engine.read());
  }

  private static String failedStart(String greeting) {
    FakeEngine engine = new FakeEngine(each -> each.print(greeting + "\n"));
    return assertThrows(
            IllegalStateException.class, () -> new ContainerControl(engine.client(), "id"))
        .getMessage();
  }

  @Test
  void imageOfAnotherReleaseFailsTheStart() {
    String message =
        failedStart("{\"protocol\": 99, \"release\": \"hsmbridge 9.9.9 (protocol 99)\"}");

    String both =
        "This jar is " + Release.NAME + ", but the image is hsmbridge 9.9.9 (protocol 99).";
    assertTrue(message.startsWith(both), message);
    assertTrue(message.contains("name the image's version in your build"), message);
  }

  @Test
  void imageThatNamesNoReleaseFailsTheStart() {
    String message = failedStart("{\"cluster\": \"cluster-a\"}");

    assertTrue(message.contains("the image is hsmbridge 0.8.0 or earlier (protocol 1)"), message);
  }

  @Test
  void failureOfTheCommandIsNamed() {
    String message = refusal(engine -> engine.exit("There is no first cluster.\n"));

    assertTrue(message.contains("There is no first cluster."), message);
  }

  @Test
  void refusalOfTheEngineIsNamed() {
    String message =
        refusal(
            engine -> {
              throw new IllegalArgumentException("Status 403");
            });

    assertTrue(message.contains("Status 403"), message);
    assertTrue(message.contains("docker exec -i"), message);
  }
}
