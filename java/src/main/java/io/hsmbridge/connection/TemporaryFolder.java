package io.hsmbridge.connection;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Checks the JVM's temporary folder, into which AWS's jar unpacks its native library. */
final class TemporaryFolder {

  private static final Path MOUNTS = Path.of("/proc/self/mounts");

  private TemporaryFolder() {}

  /** Returns why no library can be written to the folder and loaded from it; empty if it can. */
  static Optional<String> obstacle() {
    File folder = new File(System.getProperty("java.io.tmpdir", ""));
    if (!folder.isDirectory()) {
      return Optional.of("it does not exist");
    }
    if (!folder.canWrite()) {
      return Optional.of("it is not writable");
    }
    return isNoexec(folder) ? Optional.of("it is mounted noexec") : Optional.empty();
  }

  /** Reads the table that proc_pid_mounts(5) describes; false on a system without it. */
  private static boolean isNoexec(File folder) {
    try {
      // The table writes a blank as an octal escape.
      String path = folder.getCanonicalPath().replace(" ", "\\040") + "/";
      String table = new String(Files.readAllBytes(MOUNTS), StandardCharsets.UTF_8);

      // The deepest mount point counts, and the last mount there.
      int deepest = 0;
      boolean isNoexec = false;
      for (String line : table.lines().toList()) {
        String[] fields = line.split(" ");
        String point = fields[1].equals("/") ? "/" : fields[1] + "/";
        if (path.startsWith(point) && point.length() >= deepest) {
          deepest = point.length();
          isNoexec = List.of(fields[3].split(",")).contains("noexec");
        }
      }
      return isNoexec;
    } catch (IOException e) {
      return false;
    }
  }
}
