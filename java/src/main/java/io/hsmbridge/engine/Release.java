package io.hsmbridge.engine;

import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Rules;
import java.nio.file.Path;
import java.util.Objects;

/**
 * The one check between this jar and the other parts of hsmbridge: they work together only if they
 * have the same protocol number.
 */
public final class Release {

  /** This jar's version. Its manifest is out of reach in a module, and in a shaded jar. */
  public static final String VERSION = "0.9.0";

  /** The number that the parts compare. */
  public static final long PROTOCOL = Long.parseLong(Rules.get("release.protocol"));

  /** This jar's release in messages. */
  public static final String NAME = nameOf(VERSION, PROTOCOL);

  private Release() {}

  /** Returns {@link #VERSION} to another jar, in which that constant has its own version. */
  public static String version() {
    return VERSION;
  }

  /** Returns the name of a release in messages. */
  public static String nameOf(Object version, Object protocol) {
    return Rules.get("release.name").formatted(version, protocol);
  }

  /** Returns whether a part's answer has this jar's number; it is null if the part names none. */
  public static boolean isOwn(Object protocol) {
    return String.valueOf(PROTOCOL).equals(String.valueOf(protocol));
  }

  /**
   * Returns the message about a part of another release.
   *
   * @param part such as "the image"
   * @param release null if the part names none
   */
  public static String mismatch(String part, String release, String remedy) {
    String other = Objects.requireNonNullElse(release, Rules.get("release.unnamed"));
    return Rules.get("release.mismatch").formatted("This jar", NAME, part, other, remedy);
  }

  /** Returns the message about a daemon of this computer. */
  public static String mismatchOfDaemon(Path home, String release) {
    String option = " --home " + Quoting.forShell(home);
    String remedy = Rules.get("release.remedy_for_daemon").formatted(option);
    return mismatch("the daemon of " + home, release, remedy);
  }

  /** Returns the message about a daemon behind TLS, such as "the server hsm:2223". */
  public static String mismatchOfServer(String server, String release) {
    return mismatch(server, release, Rules.get("release.remedy_for_server"));
  }
}
