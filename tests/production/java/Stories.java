import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.util.Scanner;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;

/** Does a step of test_stories.py for each line, swallows its exception, and answers with a line. */
public final class Stories {

  private static Provider hsm;
  private static KeyStore keys;
  private static Cipher gcm;
  private static Signature kept;

  public static void main(String[] arguments) throws Exception {
    hsm = new CloudHsmProvider();
    java.security.Security.addProvider(hsm);
    keys = KeyStore.getInstance("CloudHSM", hsm);
    keys.load(null, null);
    gcm = Cipher.getInstance("AES/GCM/NoPadding", hsm);

    for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
      String line = lines.nextLine();
      if (line.startsWith("thread ")) {
        Thread other = new Thread(() -> answer(line.substring("thread ".length())));
        other.start();
        other.join();
      } else {
        answer(line);
      }
    }
  }

  private static void answer(String line) {
    try {
      run(line.split(" "));
      System.out.println("done");
    } catch (Exception e) {
      System.out.println("refused");
    }
  }

  private static void run(String[] step) throws Exception {
    switch (step[0]) {
      case "sign" -> {
        Signature signature = Signature.getInstance(step[2] + "withECDSA", hsm);
        signature.initSign((PrivateKey) keys.getKey(step[1], null));
        signature.update(step[3].getBytes());
        signature.sign();
      }
      case "wrap" -> {
        Cipher cipher = Cipher.getInstance("RSA/ECB/" + step[1] + "Padding", hsm);
        cipher.init(Cipher.WRAP_MODE, keys.getKey("rsa", null));
        cipher.wrap(keys.getKey(step[2], null));
      }
      case "secret" -> {
        KeyGenerator generator = KeyGenerator.getInstance("GenericSecret", hsm);
        generator.init(
            new KeyAttributesMapBuilder()
                .put(KeyAttribute.LABEL, step[1])
                .put(KeyAttribute.SIZE, 8 * Integer.parseInt(step[2]))
                .build());
        generator.generateKey();
      }
      case "rsa" -> KeyPairGenerator.getInstance("RSA", hsm).initialize(Integer.parseInt(step[1]));
      case "destroy" -> ((SecretKey) keys.getKey(step[1], null)).destroy();
      default -> runOnlyInJava(step);
    }
  }

  private static void runOnlyInJava(String[] step) throws Exception {
    switch (step[0]) {
      case "cipher" -> Cipher.getInstance(step[1], hsm);
      case "any-provider" -> javax.crypto.Mac.getInstance(step[1]).init(keys.getKey("one", null));
      case "curve" -> {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", hsm);
        generator.initialize(new ECGenParameterSpec(step[1]));
        generator.generateKeyPair();
      }
      case "gcm" -> {
        GCMParameterSpec tag = new GCMParameterSpec(Integer.parseInt(step[1]), new byte[12]);
        gcm.init(Cipher.ENCRYPT_MODE, keys.getKey("one", null), tag);
      }
      case "encrypt" -> gcm.doFinal(new byte[Integer.parseInt(step[1])]);
      case "short-buffer" -> gcm.doFinal(new byte[1], 0);
      case "iv" -> gcm.getIV();
      case "delete-entry" -> keys.deleteEntry("one");
      case "keep-p1363" -> {
        kept = Signature.getInstance("SHA384withECDSAinP1363Format", hsm);
        kept.initSign((PrivateKey) keys.getKey("p384", null));
      }
      case "sign-with-kept" -> kept.sign();
      default -> throw new AssertionError(step[0]);
    }
  }
}
