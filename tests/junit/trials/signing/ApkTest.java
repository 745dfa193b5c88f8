import com.android.apksig.ApkSigner;
import com.android.apksig.KeyConfig;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.Provider;
import java.security.Security;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Android's apksig as in its Javadoc, and Debian's apksigner as in its help. */
class ApkTest {
  private static final Path APKSIGNER = Path.of("/usr/share/java/apksigner.jar");

  @TempDir Path folder;

  @Test
  void signsWithRsa() throws Exception {
    assertProtected(sign(new KeyConfig.Jca(Application.privateKey("rsa")), "rsa"), "rsa");
  }

  @Test
  void signsWithEc() throws Exception {
    assertProtected(sign(new KeyConfig.Jca(Application.privateKey("ec")), "ec"), "ec");
  }

  @Test
  void signsWithP384() throws Exception {
    sign(new KeyConfig.Jca(Application.privateKey("known-ec384")), "known-ec384");
  }

  @Test
  void commandSignsWithRsa() throws Exception {
    runWithKeystoreFile("rsa");
  }

  @Test
  void commandSignsWithEc() throws Exception {
    runWithKeystoreFile("ec");
  }

  @Test
  void commandSignsThroughSunPkcs11() throws Exception {
    String configuration = System.getProperty("hsmbridge.sunpkcs11.config");
    Provider pkcs11 = Security.getProvider("SunPKCS11").configure(configuration);

    // The command's own JVM would not have the provider CloudHSM.
    int position = List.of(Security.getProviders()).indexOf(Application.HSM) + 1;
    Security.insertProviderAt(pkcs11, position);
    try {
      runAndVerify("ec", "PKCS11", "NONE", "app:test-password");
    } finally {
      Security.removeProvider(pkcs11.getName());
    }
  }

  private Path sign(KeyConfig key, String label) throws Exception {
    Path signed = folder.resolve("signed.apk");
    signer(key, label, UnsignedApk.write(folder.resolve("app.apk")), signed).build().sign();
    return signed;
  }

  /** Returns a signer for the schemes v1, v2 and v3, with the certificates of a label. */
  static ApkSigner.Builder signer(KeyConfig key, String label, Path unsigned, Path signed)
      throws Exception {
    List<X509Certificate> chain =
        Arrays.stream(Application.keyStore().getCertificateChain(label))
            .map(X509Certificate.class::cast)
            .toList();
    return new ApkSigner.Builder(
            List.of(new ApkSigner.SignerConfig.Builder("release", key, chain).build()))
        .setInputApk(unsigned.toFile())
        .setOutputApk(signed.toFile())
        .setV1SigningEnabled(true)
        .setV2SigningEnabled(true)
        .setV3SigningEnabled(true);
  }

  private void runWithKeystoreFile(String label) throws Exception {
    String password = new String(Application.PASSWORD);
    runAndVerify(label, "CloudHSM", System.getProperty("hsmbridge.keystore"), password);
  }

  /** Runs the command in this JVM, so that its findings are this test's. Its main would exit. */
  private void runAndVerify(String label, String type, String keystore, String password)
      throws Exception {
    Path apk = UnsignedApk.write(folder.resolve("app.apk"));
    var words = new ArrayList<>(List.of("--ks-type", type, "--ks", keystore));
    words.addAll(List.of("--ks-pass", "pass:" + password, "--ks-key-alias", label, "" + apk));

    // The command has an apksig of its own.
    URL[] jars = {APKSIGNER.toUri().toURL()};
    try (var loader = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader())) {
      Class<?> tool = loader.loadClass("com.android.apksigner.ApkSignerTool");
      Method sign = tool.getDeclaredMethod("sign", String[].class);
      sign.setAccessible(true);
      sign.invoke(null, (Object) words.toArray(String[]::new));
    } catch (InvocationTargetException e) {
      throw (Exception) e.getCause();
    }
    assertProtected(apk, label);
  }

  /** Fails unless all three schemes verify with a label's certificate, and none after a change. */
  static void assertProtected(Path apk, String label) throws Exception {
    byte[] certificate = Application.certificate(label).getEncoded();
    byte[] fingerprint = MessageDigest.getInstance("SHA-256").digest(certificate);

    verify(apk)
        .assertSucceeded(
            "v1 scheme (JAR signing): true",
            "Scheme v2): true",
            "Scheme v3): true",
            HexFormat.of().formatHex(fingerprint));
    Application.assertHsmDid("sign", label);

    String bytes = Files.readString(apk, StandardCharsets.ISO_8859_1);
    Files.writeString(
        apk, bytes.replace(UnsignedApk.ASSET, "Goodbye"), StandardCharsets.ISO_8859_1);
    verify(apk).assertFailed("DOES NOT VERIFY", "digest mismatch");
  }

  static Ran verify(Path apk, String... options) throws Exception {
    var words = new ArrayList<Object>(List.of("apksigner", "-JXX:TieredStopAtLevel=1", "verify"));
    words.addAll(List.of(options));
    words.addAll(List.of("--verbose", "--print-certs", apk));
    return Ran.command(words.toArray());
  }
}
