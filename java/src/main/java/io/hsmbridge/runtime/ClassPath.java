package io.hsmbridge.runtime;

import io.hsmbridge.text.Quoting;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.ZipFile;

/** The class loaders that may have a runtime, in the order in which they are asked. */
record ClassPath(List<ClassLoader> loaders) {

  /** The file by which the artifact without a classifier shows that the user wants a runtime. */
  private static final String REQUEST = Archive.FOLDER + "README";

  private static final String JAR_PREFIX = "hsmbridge-runtime-";
  private static final String CONTAINER =
      ". Use HsmBridgeContainer of hsmbridge-testcontainers, or run `make` in a clone of hsmbridge"
          + " and put its .venv/bin on the PATH";

  /** Returns the loader of the provider, that of the thread, and one for the module path. */
  static ClassPath current() throws IOException {
    List<ClassLoader> loaders = new ArrayList<>();
    loaders.add(ClassPath.class.getClassLoader());
    loaders.add(Thread.currentThread().getContextClassLoader());
    loaders.add(modulePathLoader());
    loaders.removeIf(Objects::isNull);
    return new ClassPath(loaders);
  }

  /** The JVM does not load a module that no other requires, and none requires a runtime. */
  private static ClassLoader modulePathLoader() throws IOException {
    List<URL> urls = new ArrayList<>();
    for (File jar : runtimeJars("jdk.module.path")) {
      urls.add(jar.toURI().toURL());
    }
    return urls.isEmpty() ? null : new URLClassLoader(urls.toArray(new URL[0]), null);
  }

  /** Returns the jars with a runtime's name in a property with paths, and in its folders. */
  private static List<File> runtimeJars(String property) {
    List<File> jars = new ArrayList<>();
    for (String entry : System.getProperty(property, "").split(File.pathSeparator)) {
      File[] children = entry.endsWith(".jar") ? null : new File(entry).listFiles();
      for (File file : children == null ? new File[] {new File(entry)} : children) {
        if (file.getName().startsWith(JAR_PREFIX) && file.getName().endsWith(".jar")) {
          jars.add(file);
        }
      }
    }
    return jars;
  }

  /**
   * Returns the runtime of a platform and version; null if the user has asked for no runtime.
   *
   * @throws UnfitRuntimeException if there are only those of other platforms, or none can run here
   * @throws DamagedRuntimeException if a runtime's jar cannot be read
   * @throws IOException if this platform's has another version
   */
  Archive find(Platform platform, String version) throws IOException {
    String obstacle = platform.obstacle();
    if (obstacle != null) {
      if (has(REQUEST) || !platforms().isEmpty()) {
        throw new UnfitRuntimeException(obstacle + CONTAINER);
      }
      return null;
    }

    Set<String> otherVersions = new TreeSet<>();
    for (ClassLoader loader : loaders) {
      for (URL index : Collections.list(loader.getResources(indexOf(platform.classifier())))) {
        Archive archive = new Archive(loader, platform.classifier(), index);
        if (archive.version().equals(version)) {
          return archive;
        }
        otherVersions.add(archive.version());
      }
    }

    requireReadableJars();
    String wanted = "io.hsmbridge:hsmbridge-runtime:" + version + ":" + platform.classifier();
    if (!otherVersions.isEmpty()) {
      throw new IOException(
          "the runtime on the class path has the version "
              + String.join(" and ", otherVersions)
              + ", and the provider "
              + version
              + ". Give all artifacts of io.hsmbridge one version; this provider needs "
              + wanted);
    }
    List<String> others = platforms();
    if (has(REQUEST) || !others.isEmpty()) {
      throw new UnfitRuntimeException(
          "the class path has no runtime for "
              + platform.classifier()
              + (others.isEmpty() ? "" : ", only for " + String.join(" and ", others))
              + ". Add the test dependency "
              + wanted
              + ". If your repository lacks it, build that with `make repository PLATFORMS=all`");
    }
    return null;
  }

  /** Class loaders skip a jar that is cut, without a word. */
  private static void requireReadableJars() throws DamagedRuntimeException {
    List<File> jars = runtimeJars("java.class.path");
    jars.addAll(runtimeJars("jdk.module.path"));
    for (File jar : jars) {
      try {
        if (jar.exists()) {
          new ZipFile(jar).close();
        }
      } catch (IOException e) {
        throw new DamagedRuntimeException(jar, Quoting.reason(e));
      }
    }
  }

  private List<String> platforms() {
    return Platform.SUPPORTED.stream().filter(platform -> has(indexOf(platform))).toList();
  }

  private boolean has(String resource) {
    return loaders.stream().anyMatch(loader -> loader.getResource(resource) != null);
  }

  private static String indexOf(String platform) {
    return Archive.FOLDER + platform + ".index";
  }
}
