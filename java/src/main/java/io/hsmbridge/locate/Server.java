package io.hsmbridge.locate;

import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Rules;
import java.io.IOException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The address of one HSM of a cluster. */
public record Server(String host, int port) {

  public static final int DEFAULT_PORT = Integer.parseInt(Rules.get("server.default_port"));
  public static final int LAST_PORT = Integer.parseInt(Rules.get("server.max_port"));
  static final String HOST = Rules.get("server.host");

  /**
   * Returns the server of {@code HSMBRIDGE_ENDPOINT}; null if that is not set, or does not apply.
   */
  static Server ofSettings() throws IOException {
    boolean applies =
        !Variables.HOME.overrides(Variables.ENDPOINT)
            && Variables.isSet(Rules.get("java_endpoint.requires"))
            && !Variables.isSet(Rules.get("java_endpoint.unless"));
    return applies ? ofEndpoint().orElse(null) : null;
  }

  /** Returns the server of {@code HSMBRIDGE_ENDPOINT}, whether or not that applies. */
  static Optional<Server> ofEndpoint() throws IOException {
    String address = Variables.ENDPOINT.get();
    if (address == null || address.startsWith("unix:")) {
      return Optional.empty();
    }
    Matcher parts = Pattern.compile(Rules.get("server.address").formatted(HOST)).matcher(address);
    if (!parts.matches() || !isPort(Integer.parseInt(parts.group(2)))) {
      throw new IOException(Rules.error("address", Variables.ENDPOINT, Quoting.printable(address)));
    }
    String host = parts.group(1) == null ? "127.0.0.1" : parts.group(1);
    return Optional.of(new Server(host, Integer.parseInt(parts.group(2))));
  }

  /** Returns a text that is equal for the usual spellings of a server; it looks up no name. */
  public String canonical() {
    return toString().toLowerCase(Locale.ROOT).replaceFirst("^localhost:", "127.0.0.1:");
  }

  static boolean isPort(long number) {
    return number >= 1 && number <= LAST_PORT;
  }

  @Override
  public String toString() {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
