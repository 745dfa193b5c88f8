package io.hsmbridge.locate;

import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Rules;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The folder that {@code hsmbridge install-client} made in the place of AWS's client. Only the jar
 * that it wrote, and what builds make of that jar, know a tree; the jar of {@code hsmbridge jar}
 * never looks at {@code /opt/cloudhsm}.
 */
record Tree(Path root) {

  static final String COMPONENT = "jce";

  private static final int HEAD_BYTES = 128; // of a script, with its signature

  /**
   * Returns the tree that this jar lies in, or else the one that it was made for; null for the
   * ordinary jar.
   */
  static Tree ofThisJar() throws IOException {
    URL resource = Tree.class.getResource("/" + Rules.get("tree.jar_resource"));
    if (resource == null) {
      return null;
    }
    Tree around = around(resource);
    if (around != null && around.exists()) {
      return around;
    }
    try (InputStream path = resource.openStream()) {
      return new Tree(
          Home.absolute(
              "The client's folder", new String(path.readAllBytes(), StandardCharsets.UTF_8)));
    }
  }

  /**
   * Returns the folder above that of a resource's jar; null if the jar is no file, as within a
   * Spring Boot jar.
   */
  private static Tree around(URL resource) {
    String address = resource.toString();
    if (!address.startsWith("jar:file:")) {
      return null;
    }
    try {
      URI jar = URI.create(address.substring("jar:".length(), address.lastIndexOf("!/")));
      Path root = Path.of(jar).toRealPath().getParent().getParent();
      return root == null ? null : new Tree(root);
    } catch (IOException | IllegalArgumentException e) {
      return null;
    }
  }

  /**
   * Returns whether the folder is hsmbridge's. AWS's package may have replaced it, and leaves the
   * marker there.
   */
  boolean exists() {
    try (InputStream tool = Files.newInputStream(file("tool"))) {
      String head = new String(tool.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1);
      return head.contains(Rules.get("tree.signature")) && Files.exists(file("marker"));
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the path of the rule {@code tree.NAME} for the provider. */
  Path file(String name) {
    return root.resolve(Rules.get("tree." + name).formatted(COMPONENT));
  }

  /** Returns the message of a rule {@code error.NAME} that names a file and the configure tool. */
  String advice(String name, Path file) {
    return Rules.error(name, file, Quoting.forShell(file("tool")));
  }
}
