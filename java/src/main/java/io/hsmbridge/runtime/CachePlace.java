package io.hsmbridge.runtime;

import io.hsmbridge.socket.DaemonOwner;
import io.hsmbridge.text.SystemText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.List;

/**
 * A folder in which the cache may be. Programs run from it, so no other user may be able to change
 * it.
 *
 * @param path the folder, as text, because this JVM may be unable to make a path of it
 * @param isChosen whether the user named it; then the folders above it are the user's business
 */
record CachePlace(String path, boolean isChosen) {

  private static final int STICKY = 01000;
  private static final int GROUP_WRITES = 00020;
  private static final int OTHERS_WRITE = 00002;
  private static final Path OWN_PROCESS = Path.of("/proc/self");

  /** What Linux shows for a user whom a namespace does not map: see user_namespaces(7). */
  private static final Integer OVERFLOW_USER = 65534;

  /** The number of users that the first namespace maps. */
  private static final String ALL_USERS = "4294967295";

  /** Returns the user's cache if there is a home folder, and then a folder for temporary files. */
  static List<CachePlace> defaults(String userFolder) throws IOException {
    List<CachePlace> places = new ArrayList<>();
    String caches = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    if (!caches.startsWith("/")) {
      caches = userFolder + (SystemText.isMac() ? "/Library/Caches" : "/.cache");
    }
    // For a user whom the system does not know, Java's home folder is "?".
    if (caches.startsWith("/")) {
      places.add(new CachePlace(caches + "/hsmbridge", false));
    }

    String temporary = System.getProperty("java.io.tmpdir").replaceFirst("/$", "");
    places.add(new CachePlace(temporary + "/hsmbridge-cache-" + userName(), false));
    return places;
  }

  /** Returns the user's name; on Linux the number, if there is no name. */
  private static String userName() throws IOException {
    String name = System.getProperty("user.name");
    return name.equals("?") && Files.exists(OWN_PROCESS)
        ? Files.getOwner(OWN_PROCESS).getName()
        : name;
  }

  /** Creates the folder if it is missing; refuses one that another user could change. */
  Cache open() throws IOException {
    Path folder = toPath();
    if (!isChosen) {
      requireSafeParents(folder);
    }
    createPrivately(folder);
    if (!isChosen) {
      // In /tmp, another user may have put a link in the folder's place.
      requireTrustedOwner(folder, LinkOption.NOFOLLOW_LINKS);
      folder = folder.toRealPath();
      requireSafeParents(folder);
    }
    requireTrustedOwner(folder);
    requireSafeMode(folder, GROUP_WRITES | OTHERS_WRITE, true);

    Path runtimes = folder.resolve("runtimes");
    createPrivately(runtimes);
    requireTrustedOwner(runtimes);
    requireSafeMode(runtimes, GROUP_WRITES | OTHERS_WRITE, false);
    return new Cache(runtimes.toRealPath());
  }

  private Path toPath() throws IOException {
    if (SystemText.isLossy(path)) {
      throw new IOException(SystemText.remedy("Its path"));
    }
    try {
      return Path.of(path).toAbsolutePath();
    } catch (InvalidPathException e) {
      throw new IOException(SystemText.invalidPath("Its path", e), e);
    }
  }

  /** Other threads and JVMs may create the folder at any moment, so the check comes last. */
  private static void createPrivately(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      Files.createDirectories(
          folder,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }
    if (!Files.isDirectory(folder)) {
      throw new IOException(folder + " is not a folder");
    }
  }

  /** A group may write there: many systems give each user a group, and the umask 002. */
  private static void requireSafeParents(Path folder) throws IOException {
    for (Path parent = folder.getParent(); parent != null; parent = parent.getParent()) {
      if (!Files.exists(parent)) {
        continue;
      }
      if (!hasHiddenOwner(parent)) {
        requireTrustedOwner(parent);
      }
      requireSafeMode(parent, OTHERS_WRITE, true);
    }
  }

  /**
   * Returns whether the owner is outside this process's user namespace. In a rootless container or
   * a sandbox, root is, and so {@code /}, {@code /home} and {@code /tmp} seem to belong to nobody.
   */
  private static boolean hasHiddenOwner(Path folder) throws IOException {
    Path users = OWN_PROCESS.resolve("uid_map");
    return Files.getAttribute(folder, "unix:uid").equals(OVERFLOW_USER)
        && Files.exists(users)
        && !Files.readString(users).contains(ALL_USERS);
  }

  private static void requireTrustedOwner(Path folder, LinkOption... options) throws IOException {
    UserPrincipal owner = Files.getOwner(folder, options);
    if (!DaemonOwner.isTrusted(owner)) {
      throw new IOException(folder + " belongs to the user " + owner.getName());
    }
  }

  /**
   * Refuses a folder whose mode has a forbidden bit.
   *
   * @param mayBeSticky whether to accept a folder like /tmp, where nobody can move another's files
   */
  private static void requireSafeMode(Path folder, int forbidden, boolean mayBeSticky)
      throws IOException {
    int mode = (Integer) Files.getAttribute(folder, "unix:mode");
    boolean isProtected = mayBeSticky && (mode & STICKY) != 0;
    if ((mode & forbidden) != 0 && !isProtected) {
      throw new IOException("other users can write to " + folder + " (chmod go-w changes that)");
    }
  }
}
