package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.finding.Outbox;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Builds a {@link CloudHsmCluster}; a null argument means "not set". */
public class CloudHsmClusterBuilder {

  private String uniqueIdentifier;
  private String hsmCaFilePath;
  private final Map<OptionalParameters, Boolean> options = new EnumMap<>(OptionalParameters.class);
  private final List<CloudHsmServer> servers = new ArrayList<>();

  CloudHsmClusterBuilder() {}

  /**
   * Sets the cluster's identifier, by which the provider finds the HSM and the entry in the
   * configuration file. It is also the provider's name, so no other provider may have it.
   *
   * @param identifier the identifier; with null, the provider gets a random name
   * @return this builder
   * @throws IllegalArgumentException if the identifier is empty or only white space
   */
  public CloudHsmClusterBuilder withClusterUniqueIdentifier(String identifier) {
    uniqueIdentifier = ConfigValues.notBlank("withClusterUniqueIdentifier", identifier);
    return this;
  }

  /**
   * Accepts a cluster type, and ignores it: an emulated HSM keeps the type that it has.
   *
   * @param type a type such as {@code hsm1}, or null
   * @return this builder
   * @throws IllegalArgumentException if the type is empty or only white space
   */
  public CloudHsmClusterBuilder withClusterType(String type) {
    ConfigValues.notBlank("withClusterType", type);
    return this;
  }

  /**
   * Sets the file of the CA certificate with which the provider checks the servers. The provider
   * reads it when it is created, but not without servers, or if Python hosts the JVM.
   *
   * @param path an absolute path, or null
   * @return this builder
   * @throws IllegalArgumentException if the path is relative, or not valid on this system
   */
  public CloudHsmClusterBuilder withHsmCAFilePath(String path) {
    if (path != null && !isAbsolute(path)) {
      throw Outbox.failed(
          "withHsmCAFilePath",
          Refusal.ofThisProvider(
              "a relative path of the CA file",
              new IllegalArgumentException(
                  "withHsmCAFilePath: the path must be absolute, but is \"" + path + "\".")));
    }
    hsmCaFilePath = path;
    return this;
  }

  private static boolean isAbsolute(String path) {
    try {
      return Path.of(path).isAbsolute();
    } catch (InvalidPathException e) {
      throw Outbox.failed(
          "withHsmCAFilePath",
          new IllegalArgumentException(
              "withHsmCAFilePath: \"" + path + "\" is not a valid path.", e));
    }
  }

  /**
   * Sets an option, and replaces its earlier value.
   *
   * @param option the option; with null, the call does nothing
   * @param value see the option for what true means
   * @return this builder
   */
  public CloudHsmClusterBuilder withOptions(OptionalParameters option, boolean value) {
    if (option != null) {
      options.put(option, value);
    }
    return this;
  }

  /**
   * Sets an option from an object, and replaces its earlier value.
   *
   * @param option the option; with null, nothing is set
   * @param value a {@code Boolean}; with null, an earlier value stays
   * @return this builder
   * @throws IllegalArgumentException if the value has another type, such as the string {@code
   *     "true"}
   */
  public CloudHsmClusterBuilder withOptions(OptionalParameters option, Object value) {
    if (value != null && !(value instanceof Boolean)) {
      String given = value instanceof String ? "the String \"" + value + "\"" : Quoting.type(value);
      throw Outbox.failed(
          "withOptions",
          Refusal.ofAnyProvider(
              new IllegalArgumentException(
                  "withOptions: "
                      + option
                      + " takes a boolean, true or false, not "
                      + given
                      + ".")));
    }
    return value == null ? this : withOptions(option, ((Boolean) value).booleanValue());
  }

  /**
   * Adds an HSM. The provider uses one at a time, and moves on to another if it loses that one.
   *
   * @param server the HSM's address; with null, the call does nothing
   * @return this builder
   */
  public CloudHsmClusterBuilder withServer(CloudHsmServer server) {
    if (server != null) {
      servers.add(server);
    }
    return this;
  }

  /**
   * Builds the cluster. No setting is required.
   *
   * @return a cluster that later calls of this builder do not change
   */
  public CloudHsmCluster build() {
    return new CloudHsmCluster(uniqueIdentifier, hsmCaFilePath, options, servers);
  }
}
