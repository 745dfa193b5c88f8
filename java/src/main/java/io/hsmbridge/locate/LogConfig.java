package io.hsmbridge.locate;

import java.nio.file.Path;
import java.util.List;

/**
 * Where and how the provider logs. Null means that nothing is configured.
 *
 * @param type {@code file} or {@code term}
 * @param level {@code error}, {@code warn}, {@code info}, {@code debug} or {@code trace}
 * @param interval how often a new file is started: {@code never}, {@code hourly}, {@code daily} or {@code weekly}
 */
public record LogConfig(String type, Path file, String level, String interval) {

  public static final List<String> TYPES = List.of("file", "term");
  public static final List<String> LEVELS = List.of("error", "warn", "info", "debug", "trace");
  public static final List<String> INTERVALS = List.of("never", "hourly", "daily", "weekly");
}
