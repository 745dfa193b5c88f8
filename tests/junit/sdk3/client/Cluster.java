package standin;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Stands in for the native library of client SDK 3. It is outside com.cavium, so nothing refuses it. */
public final class Cluster {

  private Cluster() {}

  public static void dial() {
    try {
      Files.writeString(Path.of("dialled"), "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
