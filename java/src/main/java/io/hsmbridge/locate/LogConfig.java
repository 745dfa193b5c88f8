package io.hsmbridge.locate;

import io.hsmbridge.text.Rules;
import java.nio.file.Path;
import java.util.List;

/**
 * The provider's log settings; the interval starts a new file. Null means that a value is not
 * configured.
 */
public record LogConfig(String type, Path file, String level, String interval) {

  public static final List<String> TYPES = Rules.items("log_type");
  public static final List<String> LEVELS = Rules.items("log_level");
  public static final List<String> INTERVALS = Rules.items("log_interval");
}
