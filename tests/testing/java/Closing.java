import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.testing.AwsEndpoint;
import io.hsmbridge.testing.TemporaryHsm;
import java.nio.file.Files;
import java.security.NoSuchAlgorithmException;
import java.security.Security;
import java.security.Signature;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.spec.GCMParameterSpec;

/** Causes findings under several options, and prints what each close throws. The argument is hsmbridge.properties. */
public final class Closing {

  private interface Work {
    void with(TemporaryHsm hsm) throws Exception;
  }

  private Closing() {}

  public static void main(String[] file) throws Exception {
    show("refused", hsm -> askForP1363());
    show("lost", Closing::loseIv);
    show("accepted", hsm -> askForP1363(), "--accept", "ecdsa-p1363=Only in tests");
    show("expected", hsm -> askForP1363(), "--expect", "ecdsa-p1363=A probe");
    show("lenient", hsm -> askForP1363(), "--as-aws=false");
    show("never", Closing::loseIv, "--fail-on", "never");
    show("by file", hsm -> askForP1363(), "--properties", file[0]);
    show("level by file", Closing::loseIv, "--properties", file[0]);
    show("over file", Closing::loseIv, "--properties", file[0], "--fail-on", "fails");
    show("asserted", Closing::loseIvAndAssert);

    showAws("aws");
    showAws("aws accepted", "--accept", "ecdsa-p1363=Only in tests", "--accept", "second-provider=One for each AWS");
  }

  private static void show(String name, Work work, String... options) throws Exception {
    System.out.println("=== " + name);
    TemporaryHsm hsm = new TemporaryHsm(options);
    try (hsm) {
      work.with(hsm);
    } catch (AssertionError e) {
      System.out.println(e.getMessage());
    }

    hsm.close();
    boolean isClean = !Files.exists(hsm.home()) && Security.getProvider("CloudHSM") == null;
    System.out.println(isClean ? "clean" : "left over");
  }

  private static void showAws(String name, String... options) throws Exception {
    System.out.println("=== " + name);
    try (AwsEndpoint aws = TemporaryHsm.aws(options)) {
      AwsEndpoint.ActiveCluster cluster = aws.activeCluster();
      System.setProperty("hsmbridge.home", cluster.home().toString());
      System.setProperty("HSM_USER", cluster.user());
      System.setProperty("HSM_PASSWORD", cluster.password());
      Security.addProvider(new CloudHsmProvider());
      askForP1363();
      Security.removeProvider("CloudHSM");
    } catch (AssertionError e) {
      System.out.println(e.getMessage());
    }
  }

  private static void askForP1363() throws Exception {
    try {
      Signature.getInstance("SHA256withECDSAinP1363Format", "CloudHSM");
      System.out.println("allowed");
    } catch (NoSuchAlgorithmException e) {
      System.out.println("refused");
    }
  }

  private static void loseIv(TemporaryHsm hsm) throws Exception {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", hsm.provider());
    KeyGenerator generator = KeyGenerator.getInstance("AES", hsm.provider());
    cipher.init(Cipher.ENCRYPT_MODE, generator.generateKey(), new GCMParameterSpec(128, new byte[12]));
    cipher.doFinal();
  }

  private static void loseIvAndAssert(TemporaryHsm hsm) throws Exception {
    loseIv(hsm);
    try {
      hsm.assertNoFindings();
    } catch (AssertionError e) {
      System.out.println("asserted");
    }
  }
}
