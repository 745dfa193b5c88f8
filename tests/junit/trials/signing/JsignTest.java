import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import net.jsign.AuthenticodeSigner;
import net.jsign.JsignCLI;
import net.jsign.Signable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** jsign's API and command, as on its home page, with a PowerShell script and no timestamp. */
class JsignTest {
  @TempDir Path folder;

  @Test
  void signsWithRsa() throws Exception {
    signAndVerify(signer("rsa"), "rsa");
  }

  @Test
  void signsWithEc() throws Exception {
    signAndVerify(signer("ec"), "ec");
  }

  @Test
  void signsWithEcAndTheProvider() throws Exception {
    signAndVerify(signer("ec").withSignatureProvider(Application.HSM), "ec");
  }

  @Test
  void commandOpensTheKeystoreFile() throws Exception {
    runAndVerify("rsa", "CloudHSM", System.getProperty("hsmbridge.keystore"), "changeit");
  }

  @Test
  void commandSignsThroughSunPkcs11() throws Exception {
    String configuration = System.getProperty("hsmbridge.sunpkcs11.config");

    for (String label : List.of("rsa", "ec")) {
      runAndVerify(label, "PKCS11", configuration, "app:test-password");
    }
  }

  private static AuthenticodeSigner signer(String label) throws Exception {
    return new AuthenticodeSigner(Application.keyStore(), label, null).withTimestamping(false);
  }

  private void signAndVerify(AuthenticodeSigner signer, String label) throws Exception {
    Path script = script();
    try (Signable file = Signable.of(script.toFile())) {
      signer.sign(file);
    }
    assertProtected(script, label);
  }

  /** Runs the command in this JVM, so that its findings are this test's. Its main would exit. */
  private void runAndVerify(String label, String type, String keystore, String password)
      throws Exception {
    Path script = script();
    Path passwordFile = Files.writeString(folder.resolve("password"), password);
    var words = new ArrayList<>(List.of("--storetype", type, "--keystore", keystore));
    words.addAll(List.of("--storepass", "file:" + passwordFile, "--alias", label, "" + script));

    Method execute = JsignCLI.class.getDeclaredMethod("execute", String[].class);
    execute.setAccessible(true);
    try {
      execute.invoke(new JsignCLI(), (Object) words.toArray(String[]::new));
    } catch (InvocationTargetException e) {
      throw (Exception) e.getCause();
    }
    assertProtected(script, label);
  }

  private Path script() throws Exception {
    return Files.writeString(folder.resolve("install.ps1"), "Write-Host 'Welcome'\r\n");
  }

  private static void assertProtected(Path script, String label) throws Exception {
    verify(script).assertSucceeded("Signature verification: ok", "CN=" + label);
    Application.assertHsmDid("sign", label);

    Files.writeString(script, Files.readString(script).replace("Welcome", "Goodbye"));
    verify(script).assertFailed("MISMATCH");
  }

  private static Ran verify(Path script) throws Exception {
    String ca = System.getProperty("hsmbridge.ca");
    return Ran.command("osslsigncode", "verify", "-CAfile", ca, "-in", script);
  }
}
