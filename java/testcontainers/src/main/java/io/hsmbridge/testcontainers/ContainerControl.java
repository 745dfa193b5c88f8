package io.hsmbridge.testcontainers;

import com.github.dockerjava.api.DockerClient;
import io.hsmbridge.engine.Release;
import io.hsmbridge.run.HsmControl;
import java.io.IOException;
import java.util.Map;

/**
 * The command that resets one container and injects its faults. It starts with the container,
 * because it remembers the first state. If it cannot start, only its own uses fail.
 */
final class ContainerControl {

  private static final String OTHER_RELEASE =
      "Use one version for both: name the image's version in your build, or pull the image of this"
          + " jar's version";

  private ExecChannel channel;
  private HsmControl control;
  private Exception failure;

  /**
   * Starts the command, and waits until it has the first state.
   *
   * @throws IllegalStateException if the image is of another release
   */
  ContainerControl(DockerClient docker, String container) {
    Map<String, String> greeting;
    try {
      channel = new ExecChannel(docker, container, "hsmbridge", "aws", "control");
      greeting = channel.receive();
    } catch (IOException | RuntimeException e) {
      failure = e;
      return;
    }

    // The command ends with its container, which Testcontainers stops after this exception.
    if (!Release.isOwn(greeting.get("protocol"))) {
      throw new IllegalStateException(
          Release.mismatch("the image", greeting.get("release"), OTHER_RELEASE));
    }
    control = new HsmControl(channel, greeting.get("cluster"));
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
