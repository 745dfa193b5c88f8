package io.hsmbridge.text;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;

/** Files that only their owner can use: by mode 0600, or on Windows by an access control list. */
public final class PrivateFile {

  private static final Set<PosixFilePermission> MODE = PosixFilePermissions.fromString("rw-------");

  private PrivateFile() {}

  /**
   * Creates an empty file, or makes an existing one private. Terminals and pipes stay as they are.
   */
  public static void create(Path file) throws IOException {
    boolean hasModes = file.getFileSystem().supportedFileAttributeViews().contains("posix");
    try {
      if (hasModes) {
        Files.createFile(file, PosixFilePermissions.asFileAttribute(MODE));
      } else {
        Files.createFile(file);
      }
    } catch (FileAlreadyExistsException e) {
      if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
        return;
      }
      if (hasModes && !MODE.equals(Files.getPosixFilePermissions(file))) {
        Files.setPosixFilePermissions(file, MODE);
      }
    }

    AclFileAttributeView access =
        hasModes ? null : Files.getFileAttributeView(file, AclFileAttributeView.class);
    if (access != null) {
      AclEntry.Builder entry =
          AclEntry.newBuilder().setType(AclEntryType.ALLOW).setPrincipal(access.getOwner());
      access.setAcl(List.of(entry.setPermissions(AclEntryPermission.values()).build()));
    }
  }
}
