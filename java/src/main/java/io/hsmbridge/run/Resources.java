package io.hsmbridge.run;

import io.hsmbridge.text.Text;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.MalformedURLException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import java.util.zip.ZipFile;

/**
 * The paths by which {@code hsmbridge temporary} reads resources. One in a jar has a path such as
 * {@code /build/support.jar!/production}; see {@code bridge/jars.py}.
 */
final class Resources {

  private static final String AFTER_JAR = "!/";

  private Resources() {}

  /** A file or folder in a jar, which need not exist. */
  private record Entry(Path jar, String name) {

    Path path() {
      return Path.of(jar + AFTER_JAR + name);
    }

    boolean exists() {
      try (ZipFile zip = new ZipFile(jar.toFile())) {
        return zip.getEntry(name) != null
            || zip.stream().anyMatch(each -> each.getName().startsWith(name + "/"));
      } catch (IOException e) {
        return false;
      }
    }

    byte[] content() throws IOException {
      try (ZipFile zip = new ZipFile(jar.toFile())) {
        return Text.read(zip.getInputStream(zip.getEntry(name)));
      }
    }
  }

  /** Returns the path of a resource; nothing unless it is in a folder, or in a jar on disk. */
  static Optional<Path> pathOf(URL resource) {
    return fileOf(resource).or(() -> entryOf(resource).map(Entry::path));
  }

  /** Returns the path of a file or folder among the resources of a class loader. */
  static Optional<Path> find(ClassLoader loader, String name) {
    return Optional.ofNullable(loader.getResource(name))
        .flatMap(Resources::pathOf)
        .or(() -> searchJars(loader, name));
  }

  /**
   * Finds a folder that its jar does not list, and that the class loader therefore misses. A class
   * loader shows its jars only through the files in them.
   */
  private static Optional<Path> searchJars(ClassLoader loader, String name) {
    String plain = Path.of(name).normalize().toString().replace(File.separatorChar, '/');
    return Stream.of(PropertiesFile.NAME, JarFile.MANIFEST_NAME)
        .flatMap(loader::resources)
        .flatMap(known -> entryOf(known).stream())
        .map(known -> new Entry(known.jar(), plain))
        .filter(Entry::exists)
        .findFirst()
        .map(Entry::path);
  }

  /**
   * Reads a resource. The JDK cannot open the URL of a jar in a folder whose name ends with "!".
   */
  static byte[] content(URL resource) throws IOException {
    Optional<Entry> entry = entryOf(resource);
    if (entry.isPresent()) {
      return entry.get().content();
    }
    try (InputStream stream = resource.openStream()) {
      return Text.read(stream);
    }
  }

  private static Optional<Entry> entryOf(URL resource) {
    String both = resource.getFile();
    int end = both.lastIndexOf(AFTER_JAR);
    if (!resource.getProtocol().equals("jar") || end < 0) {
      return Optional.empty();
    }

    try {
      // The decoder is made for forms, in which a plus is a blank.
      String escaped = both.substring(end + AFTER_JAR.length()).replace("+", "%2B");
      String name = URLDecoder.decode(escaped, StandardCharsets.UTF_8);
      return fileOf(new URL(both.substring(0, end)))
          .filter(Files::isRegularFile)
          .map(jar -> new Entry(jar, name))
          .filter(Entry::exists);
    } catch (MalformedURLException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static Optional<Path> fileOf(URL resource) {
    if (!resource.getProtocol().equals("file")) {
      return Optional.empty();
    }
    try {
      return Optional.of(Path.of(resource.toURI()));
    } catch (URISyntaxException | IllegalArgumentException e) {
      // Some class loaders do not escape blanks.
      return Optional.of(new File(resource.getPath())).filter(File::exists).map(File::toPath);
    }
  }
}
