package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.locate.LogConfig;

/** Builds a {@link CloudHsmLoggingConfig}; a null argument means "not set". */
public class CloudHsmLoggingConfigBuilder {

  private String logFile;
  private String logInterval;
  private String logType;
  private String logLevel;

  CloudHsmLoggingConfigBuilder() {}

  /** Sets the log file. */
  public CloudHsmLoggingConfigBuilder withLogFile(String file) {
    logFile = ConfigValues.notBlank("withLogFile", file);
    return this;
  }

  /** Sets the interval after which a new file is started: never, hourly, daily or weekly. */
  public CloudHsmLoggingConfigBuilder withLogInterval(String interval) {
    logInterval = ConfigValues.oneOf("withLogInterval", interval, LogConfig.INTERVALS);
    return this;
  }

  /** Sets the log's destination: file or term. */
  public CloudHsmLoggingConfigBuilder withLogType(String type) {
    logType = ConfigValues.oneOf("withLogType", type, LogConfig.TYPES);
    return this;
  }

  /** Sets the lowest level that is logged: error, warn, info, debug or trace. */
  public CloudHsmLoggingConfigBuilder withLogLevel(String level) {
    logLevel = ConfigValues.oneOf("withLogLevel", level, LogConfig.LEVELS);
    return this;
  }

  /** Builds the configuration. */
  public CloudHsmLoggingConfig build() {
    return new CloudHsmLoggingConfig(logFile, logInterval, logType, logLevel);
  }
}
