import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/** GnuPG with a home of its own. It starts no agent, and asks no keyserver. */
record Gpg(Path home) {
  /** Returns a GnuPG that knows only one public key. */
  static Gpg knowing(Path publicKey) throws Exception {
    var gpg = new Gpg(Files.createTempDirectory(publicKey.getParent(), "gnupg"));
    gpg.run("--import", publicKey).assertSucceeded("IMPORT_OK");
    return gpg;
  }

  Ran run(Object... arguments) throws Exception {
    var words = new ArrayList<Object>(List.of("gpg", "--homedir", home, "--batch"));
    words.addAll(List.of("--no-autostart", "--no-auto-key-retrieve", "--status-fd", 1));
    words.addAll(List.of(arguments));
    return Ran.command(words.toArray());
  }

  Ran verify(Path file) throws Exception {
    return run("--verify", file + ".asc", file);
  }

  /** Fails unless the signature beside a file is good, and bad once this has changed the file. */
  void assertProtects(Path file) throws Exception {
    verify(file).assertSucceeded("GOODSIG", "VALIDSIG");

    Files.writeString(file, "!", StandardOpenOption.APPEND);
    verify(file).assertFailed("BADSIG");
  }
}
