package io.hsmbridge.runtime;

import static io.hsmbridge.runtime.SmallRuntime.LINUX;
import static io.hsmbridge.runtime.SmallRuntime.VERSION;
import static io.hsmbridge.runtime.SmallRuntime.classPath;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertThrowsExactly;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClassPathTest {

  private static final String WANTED = "io.hsmbridge:hsmbridge-runtime:1.0:linux-x86_64";
  private static final String REMEDY =
      "Add the test dependency "
          + WANTED
          + ". If your repository lacks it, build that with `make repository PLATFORMS=all`";

  @TempDir Path folder;

  private Path runtime(String version, String platform) throws Exception {
    return SmallRuntime.write(folder.resolve(version + platform), version, platform, Map.of())
        .root();
  }

  private static String refusal(Platform platform, Path root) {
    return assertThrows(UnfitRuntimeException.class, () -> classPath(root).find(platform, VERSION))
        .getMessage();
  }

  @ParameterizedTest
  @CsvSource({
    "Linux, amd64, linux-x86_64",
    "Linux, aarch64, linux-aarch64",
    "Mac OS X, x86_64, macos-x86_64",
    "Mac OS X, aarch64, macos-aarch64",
    "Windows 11, amd64, windows-x86_64",
    "Windows 11, aarch64, windows-x86_64",
    "Windows 10, x86, windows-x86_64",
    "Windows 10, aarch64, windows-aarch64"
  })
  void namesPlatformsAsTheJvmsReportThem(String system, String processor, String classifier) {
    assertEquals(classifier, Platform.classifier(system, processor));
  }

  @Test
  void choosesThePlatformAndVersionAmongOthers() throws Exception {
    ClassPath all =
        classPath(
            runtime(VERSION, "macos-aarch64"),
            runtime("0.9", "linux-x86_64"),
            runtime(VERSION, "linux-x86_64"));
    String name = all.find(LINUX, VERSION).name();
    assertTrue(name.startsWith("1.0-linux-x86_64-"), name);
  }

  @ParameterizedTest
  @ValueSource(strings = {"linux-x86_64", "freebsd-x86_64"})
  void noRuntimeIsNoError(String platform) throws Exception {
    assertNull(classPath(folder).find(new Platform(platform, ""), VERSION));
  }

  @Test
  void namesBothVersions() throws Exception {
    ClassPath path = classPath(runtime("0.9", "linux-x86_64"));

    // After an UnfitRuntimeException, the provider would go on with another command.
    String message =
        assertThrowsExactly(IOException.class, () -> path.find(LINUX, VERSION)).getMessage();
    assertTrue(message.contains("has the version 0.9, and the provider 1.0"), message);
    assertTrue(message.endsWith(WANTED), message);
  }

  @Test
  void namesBothPlatforms() throws Exception {
    String message = refusal(LINUX, runtime(VERSION, "macos-aarch64"));
    assertTrue(message.contains("no runtime for linux-x86_64, only for macos-aarch64"), message);
    assertTrue(message.endsWith(REMEDY), message);
  }

  @Test
  void theArtifactWithoutAClassifierIsNotEnough() throws Exception {
    Files.createFile(Files.createDirectories(folder.resolve(Archive.FOLDER)).resolve("README"));
    String message = refusal(LINUX, folder);
    assertTrue(message.endsWith(REMEDY), message);
  }

  @ParameterizedTest
  @CsvSource({
    "linux-x86_64, /lib/ld-musl-x86_64.so.1, this system has musl",
    "linux-x86_64, /usr/lib64/libc-2.12.so, this system has 2.12",
    "linux-s390x, /lib/libc.so.6, no runtime for linux-s390x",
    "windows-aarch64, '', no runtime for windows-aarch64"
  })
  void otherSystemsAreLedToTheContainer(String platform, String library, String reason)
      throws Exception {
    String message = refusal(new Platform(platform, library), runtime(VERSION, "linux-x86_64"));
    assertTrue(message.contains(reason), message);
    assertTrue(message.contains("HsmBridgeContainer"), message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/usr/lib64/libc-2.17.so", "/usr/lib/x86_64-linux-gnu/libc.so.6"})
  void glibcFromTheOldestOnIsAccepted(String library) {
    assertNull(new Platform("linux-x86_64", library).obstacle());
  }
}
