package io.hsmbridge.runtime;

import io.hsmbridge.engine.Release;
import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The runtime for this computer that the artifact hsmbridge-runtime has put on the class path. */
public final class PackedRuntime {

  /** The program of the runtime for Windows. */
  public static final String PYTHON_ON_WINDOWS = "python.exe";

  private final Archive archive;

  PackedRuntime(Archive archive) {
    this.archive = archive;
  }

  /**
   * Returns the runtime; null if the class path has none at all.
   *
   * @throws UnfitRuntimeException if it has only runtimes for other platforms
   * @throws IOException if the runtime's jar is damaged, or of another version
   */
  public static PackedRuntime find() throws IOException {
    Archive archive = ClassPath.current().find(Platform.current(), Release.VERSION);
    return archive == null ? null : new PackedRuntime(archive);
  }

  /**
   * Unpacks the runtime unless that is done, and returns its program.
   *
   * @param chosen the cache that the user has named; if null, the first usual place that works
   * @param userFolder the user's home folder
   * @throws IOException if the jar is damaged, or no place works; the message has the remedy
   */
  public Path command(Path chosen, String userFolder) throws IOException {
    return command(
        chosen == null
            ? CachePlace.defaults(userFolder)
            : List.of(new CachePlace(chosen.toString(), true)));
  }

  Path command(List<CachePlace> places) throws IOException {
    List<String> failures = new ArrayList<>();
    for (CachePlace place : places) {
      try {
        return place.open().install(archive);
      } catch (DamagedRuntimeException e) {
        throw e;
      } catch (IOException | UnsupportedOperationException e) {
        failures.add(place.path() + ": " + reason(e));
      }
    }
    throw new IOException(
        "hsmbridge's runtime cannot be unpacked into "
            + String.join("; nor into ", failures)
            + ". Set HSMBRIDGE_CACHE or -Dhsmbridge.cache to a new folder of your own, on a disk"
            + " that has 200 MB free and lets programs run");
  }

  private static String reason(Exception e) {
    if (e instanceof FileSystemException failure && failure.getReason() != null) {
      return failure.getReason();
    }
    return Quoting.reason(e).replaceFirst("\\.$", "");
  }
}
