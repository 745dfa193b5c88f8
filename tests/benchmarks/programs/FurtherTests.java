import io.hsmbridge.testing.TemporaryHsm;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;

/** Runs a test as often as each line of the input says. */
public final class FurtherTests {

  public static void main(String[] options) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      long began = System.nanoTime();
      for (int left = Integer.parseInt(line); left > 0; left--) {
        try (TemporaryHsm hsm = new TemporaryHsm(options)) {
          sign(hsm.provider());
        }
      }
      System.out.println("seconds " + (System.nanoTime() - began) / 1e9);
    }
  }

  static void sign(Provider provider) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", provider);
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    Signature signature = Signature.getInstance("SHA256withECDSA", provider);
    signature.initSign(generator.generateKeyPair().getPrivate());
    signature.update(new byte[32]);
    signature.sign();
  }
}
