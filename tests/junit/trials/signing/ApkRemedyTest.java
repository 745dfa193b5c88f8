import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.android.apksig.ApkSigner;
import com.android.apksig.KeyConfig;
import com.android.apksig.kms.KmsSignerEngineProvider;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** {@link HsmApkKey}, judged by apksigner, and compared with apksig and a key in software. */
class ApkRemedyTest {
  private static final String RSA = "known-rsa";
  private static final String P384 = "known-ec384";

  private final ClassLoader withoutTheService = Thread.currentThread().getContextClassLoader();

  @TempDir Path folder;
  private Path unsigned;
  private Path signed;

  /** Gives this thread the resource that a team adds to its project. */
  @BeforeEach
  void declareTheService() throws Exception {
    Path services = Files.createDirectories(folder.resolve("META-INF/services"));
    Files.writeString(services.resolve(KmsSignerEngineProvider.class.getName()), "HsmApkKey\n");
    URL[] resources = {folder.toUri().toURL()};
    Thread.currentThread().setContextClassLoader(new URLClassLoader(resources, withoutTheService));

    unsigned = UnsignedApk.write(folder.resolve("app.apk"));
    signed = folder.resolve("signed.apk");
  }

  @AfterEach
  void removeTheService() {
    Thread.currentThread().setContextClassLoader(withoutTheService);
  }

  @Test
  void apksignerAcceptsAnEcKey() throws Exception {
    signer(inHsm("ec"), "ec").build().sign();

    ApkTest.assertProtected(signed, "ec");
  }

  @Test
  void signsTheSameBytesAsInSoftware() throws Exception {
    var software = (PrivateKey) Application.inSoftware(RSA).getKey(RSA, Application.PASSWORD);
    signer(new KeyConfig.Jca(software), RSA).build().sign();
    byte[] usual = Files.readAllBytes(signed);
    Files.delete(signed);

    signer(inHsm(RSA), RSA).build().sign();

    assertArrayEquals(usual, Files.readAllBytes(signed));
    Application.assertHsmDid("sign", RSA);
  }

  @Test
  void signsManyApksWithoutSearching() throws Exception {
    ApkSigner signer = signer(inHsm("ec"), "ec").build();

    for (int i = 0; i < 40; i++) { // each has three signatures
      signer.sign();
    }

    Application.assertHsmDid("sign", "ec");
  }

  @Test
  void signsWithP384InFipsModeWithoutV1() throws Exception {
    signer(inHsm(P384), P384).setV1SigningEnabled(false).build().sign();

    ApkTest.verify(signed, "--min-sdk-version", "24")
        .assertSucceeded("Scheme v2): true", "Scheme v3): true");
  }

  @Test
  void apksigRefusesTheKeyOfAnotherCertificate() {
    assertRefuses("Signature did not verify", () -> signer(inHsm("known-ec"), "ec").build().sign());
  }

  @Test
  void namesTheMissingResource() {
    removeTheService();

    assertRefuses("Add the line HsmApkKey to the resource META-INF/services/", () -> inHsm("ec"));
  }

  @Test
  void refusesAnAlias() {
    var alias = new KeyConfig.Kms(new HsmApkKey().getKmsType(), "ec");

    assertRefuses("call HsmApkKey.of", () -> signer(alias, "ec").build().sign());
  }

  private static KeyConfig inHsm(String label) throws Exception {
    return HsmApkKey.of(Application.privateKey(label));
  }

  private ApkSigner.Builder signer(KeyConfig key, String label) throws Exception {
    return ApkTest.signer(key, label, unsigned, signed);
  }

  private static void assertRefuses(String part, Executable call) {
    var trace = new StringWriter();
    assertThrows(Exception.class, call).printStackTrace(new PrintWriter(trace));
    assertTrue(trace.toString().contains(part), trace.toString());
  }
}
