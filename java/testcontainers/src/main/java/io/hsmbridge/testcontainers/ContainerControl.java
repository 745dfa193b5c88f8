package io.hsmbridge.testcontainers;

import com.github.dockerjava.api.DockerClient;
import io.hsmbridge.engine.RefusalTexts;
import io.hsmbridge.run.HsmControl;
import java.io.IOException;

/**
 * The command that resets one container and injects its faults. It starts with the container,
 * because it remembers the first state. If it cannot start, only its own uses fail.
 */
final class ContainerControl {

  private static final String TOO_OLD =
      "reset, fault and drill need an image of hsmbridge 0.5.0 or newer, and this one is older."
          + " Pull or build a newer image.";

  private ExecChannel channel;
  private HsmControl control;
  private Exception failure;

  /** Starts the command, and waits until it has the first state. */
  ContainerControl(DockerClient docker, String container) {
    try {
      channel = new ExecChannel(docker, container, "hsmbridge", "aws", "control");
      control = new HsmControl(channel, channel.receive().get("cluster"));
    } catch (IOException | RuntimeException e) {
      failure = e;
    }
  }

  /**
   * Returns the requests.
   *
   * @throws IllegalStateException if the command did not start
   */
  HsmControl requests() {
    if (failure == null) {
      return control;
    }
    if (RefusalTexts.lacksCommand(failure)) {
      throw new IllegalStateException(TOO_OLD, failure);
    }
    throw new IllegalStateException(
        "reset, fault and drill need `docker exec -i CONTAINER hsmbridge aws control`, which did"
            + " not start: "
            + failure.getMessage(),
        failure);
  }

  void close() throws IOException {
    if (channel != null) {
      channel.close();
    }
  }
}
