package io.hsmbridge.testcontainers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.hsmbridge.testing.Drill;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** What needs no engine. */
class HsmBridgeContainerTest {

  private final HsmBridgeContainer hsm = new HsmBridgeContainer("hsmbridge");

  @Test
  void loginKeepsTheIssuersOfAnIntermediateCa() {
    String certificate = "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n";
    String chain = certificate.formatted("intermediate") + certificate.formatted("root");

    assertEquals(chain, ContainerLogin.parse("export HSM_USER=alice\n" + chain).authority);
  }

  @Test
  void containerMustBeStartedFirst() {
    List<Executable> uses =
        List.of(
            hsm::provider,
            hsm::configureProvider,
            hsm::reset,
            hsm::caFile,
            hsm::adminPassword,
            () -> hsm.fault("--clear"),
            () -> hsm.drill(Drill.THROTTLE, () -> {}));

    for (Executable use : uses) {
      assertEquals(
          "The container does not run: call start() first.",
          assertThrows(IllegalStateException.class, use).getMessage());
    }
  }

  @Test
  void passwordIsTheOneThatTheContainerGets() {
    assertSame(hsm.getEnvMap().get("HSM_PASSWORD"), hsm.password());

    hsm.withEnv("HSM_PASSWORD", "chosen-by-the-test");

    assertEquals("chosen-by-the-test", hsm.password());
  }

  @Test
  void typeAndLimitsBecomeTheVariablesOfTheImage() {
    hsm.withHsmType("hsm1.medium").withAwsLimits();

    assertEquals("hsm1.medium", hsm.getEnvMap().get("HSMBRIDGE_HSM_TYPE"));
    assertEquals("limits", hsm.getEnvMap().get("HSMBRIDGE_AS_AWS"));
  }

  @Test
  @SuppressWarnings("deprecation") // without an engine, nothing else shows the copies
  void variablesNameTheCopiesOfTheTestCa(@TempDir Path folder) throws IOException {
    Path certificate = Files.createFile(folder.resolve("ca.crt"));
    Path key = Files.createFile(folder.resolve("ca.key"));

    hsm.withCertificateAuthority(certificate, key);

    Map<String, Path> copies = new HashMap<>();
    hsm.getCopyToFileContainerPathMap()
        .forEach((file, inside) -> copies.put(inside, Path.of(file.getResolvedPath())));
    assertEquals(certificate, copies.get(hsm.getEnvMap().get("HSMBRIDGE_CA_CERT")));
    assertEquals(key, copies.get(hsm.getEnvMap().get("HSMBRIDGE_CA_KEY")));
  }

  @Test
  void missingKeyOfTheTestCaIsRefused(@TempDir Path folder) throws IOException {
    Path certificate = Files.createFile(folder.resolve("ca.crt"));
    Path key = folder.resolve("ca.key");

    Executable use = () -> hsm.withCertificateAuthority(certificate, key);

    assertEquals(
        "There is no file or folder " + key + " for the CA's key.",
        assertThrows(IllegalArgumentException.class, use).getMessage());
  }

  @Test
  void anotherJarsProviderIsRefused(@TempDir Path folder) throws IOException {
    String source = "package com.amazonaws.cloudhsm.jce.provider; class CloudHsmProvider {}";

    assertRefusedWith(source, folder, "CloudHsmProvider comes from " + folder);
  }

  @Test
  void theJarOfSdk3IsRefused(@TempDir Path folder) throws IOException {
    String source = "package com.cavium.provider; class CaviumProvider {}";

    assertRefusedWith(source, folder, folder + " has CaviumProvider");
  }

  /** Asks for the provider while the thread's class loader has the class of a source. */
  private void assertRefusedWith(String source, Path folder, String start) throws IOException {
    Path file = Files.writeString(folder.resolve("Other.java"), source);
    ToolProvider.getSystemJavaCompiler().run(null, null, null, "-d", "" + folder, "" + file);

    ClassLoader before = Thread.currentThread().getContextClassLoader();
    try (URLClassLoader other = new URLClassLoader(new URL[] {folder.toUri().toURL()}, null)) {
      Thread.currentThread().setContextClassLoader(other);
      for (Executable use : List.<Executable>of(hsm::provider, hsm::configureProvider)) {
        String message = assertThrows(IllegalStateException.class, use).getMessage();
        assertTrue(message.startsWith(start), message);
      }
    } finally {
      Thread.currentThread().setContextClassLoader(before);
    }
    assertNull(System.getProperty("HSM_PASSWORD"));
  }
}
