package io.hsmbridge.locate;

import io.hsmbridge.text.Quoting;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The address of one HSM of a cluster; the port is from 1 to 65535. */
public record Server(String host, int port) {

  public static final int DEFAULT_PORT = 2223;
  public static final int LAST_PORT = 65535;
  static final Pattern HOST = Pattern.compile("[A-Za-z0-9_.:%-]{1,255}");
  private static final Pattern ADDRESS = Pattern.compile("(?:\\[?(" + HOST + ")?]?:)?([0-9]{1,5})");

  /** Returns the server that the settings name together with its CA; null if there is none, or others count more. */
  static Server ofSettings() throws IOException {
    String address = Settings.ENDPOINT.get();
    if (address == null || address.startsWith("unix:") || Settings.TLS_CA_DATA.get() == null
        || Settings.CONFIG.get() != null || Settings.HOME.overrides(Settings.ENDPOINT)) {
      return null;
    }
    Matcher parts = ADDRESS.matcher(address);
    int port = parts.matches() ? Integer.parseInt(parts.group(2)) : 0;
    if (port < 1 || port > LAST_PORT) {
      throw new IOException(
          Settings.ENDPOINT + " is \"" + Quoting.printable(address) + "\", which is no address: write HOST:PORT.");
    }
    return new Server(parts.group(1) == null ? "127.0.0.1" : parts.group(1), port);
  }

  @Override
  public String toString() {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
