package io.hsmbridge.testcontainers;

import java.nio.file.Files;
import java.nio.file.Path;
import org.testcontainers.utility.MountableFile;

/** Files of this computer that are copied into the container. */
final class HostFiles {

  private HostFiles() {}

  /**
   * Returns a file or folder whose copy any user of the container can read.
   *
   * @param purpose ends the message, as in "for the twin"
   * @throws IllegalArgumentException if it does not exist
   */
  static MountableFile readableByAll(Path file, String purpose) {
    if (!Files.exists(file)) {
      throw new IllegalArgumentException(
          "There is no file or folder " + file.toAbsolutePath() + " for " + purpose + ".");
    }
    return MountableFile.forHostPath(file, 0555);
  }
}
