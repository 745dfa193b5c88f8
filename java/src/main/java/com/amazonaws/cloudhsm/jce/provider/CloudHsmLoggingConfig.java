package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.finding.ExtraMembers;

/**
 * The settings for the log of connections and retries. If Python hosts the JVM, there is nothing to
 * log.
 */
public class CloudHsmLoggingConfig {

  private final String logFile;
  private final String logInterval;
  private final String logType;
  private final String logLevel;

  CloudHsmLoggingConfig(String logFile, String logInterval, String logType, String logLevel) {
    this.logFile = logFile;
    this.logInterval = logInterval;
    this.logType = logType;
    this.logLevel = logLevel;
  }

  /**
   * Starts the settings of a log.
   *
   * @return a new builder, in which nothing is set
   */
  public static CloudHsmLoggingConfigBuilder builder() {
    return new CloudHsmLoggingConfigBuilder();
  }

  /**
   * Returns the log file.
   *
   * @return its path, without the date that the provider appends; null if it is not set
   */
  public String getLogFile() {
    ExtraMembers.called(CloudHsmLoggingConfig.class);
    return logFile;
  }

  /**
   * Returns the interval after which a new file is started.
   *
   * @return never, hourly, daily or weekly, in the letter case in which it was set; null if it is
   *     not set
   */
  public String getLogInterval() {
    ExtraMembers.called(CloudHsmLoggingConfig.class);
    return logInterval;
  }

  /**
   * Returns the log's destination.
   *
   * @return file or term, in the letter case in which it was set; null if it is not set
   */
  public String getLogType() {
    ExtraMembers.called(CloudHsmLoggingConfig.class);
    return logType;
  }

  /**
   * Returns the lowest level that is logged.
   *
   * @return error, warn, info, debug or trace, in the letter case in which it was set; null if it
   *     is not set
   */
  public String getLogLevel() {
    ExtraMembers.called(CloudHsmLoggingConfig.class);
    return logLevel;
  }
}
