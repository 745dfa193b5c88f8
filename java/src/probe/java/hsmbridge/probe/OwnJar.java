package hsmbridge.probe;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/** The probe's jar, which has the checks, and a copy of hsmbridge's provider to compare with. */
final class OwnJar {

  /** The folder of that copy. No class path finds it there, so it cannot replace AWS's classes. */
  static final String HSMBRIDGE = "hsmbridge/provider/";

  private OwnJar() {}

  static Path file() {
    try {
      return Path.of(OwnJar.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IllegalStateException("The JVM does not say where the probe's jar is.", e);
    }
  }

  static URLClassLoader loaderOfHsmbridge() throws IOException {
    String jar = file().toUri().toString().replace("!", "%21");
    URL folder = URI.create("jar:" + jar + "!/" + HSMBRIDGE).toURL();
    return new URLClassLoader(new URL[] {folder}, ClassLoader.getPlatformClassLoader());
  }

  /** Returns the names of the classes below a folder of any jar, without the folder's name. */
  static List<String> classesIn(Path jar, String folder) throws IOException {
    try (JarFile file = new JarFile(jar.toFile())) {
      return file.stream()
          .map(JarEntry::getName)
          .filter(name -> name.startsWith(folder) && name.endsWith(".class"))
          .map(name -> name.substring(folder.length(), name.lastIndexOf('.')).replace('/', '.'))
          .sorted()
          .toList();
    }
  }
}
