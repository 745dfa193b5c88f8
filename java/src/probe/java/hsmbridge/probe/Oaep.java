package hsmbridge.probe;

import java.security.KeyPair;
import java.security.spec.MGF1ParameterSpec;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;

/** RSA-OAEP with SHA-256, for the checks of its other parameters. */
public final class Oaep {

  private static final byte[] TEXT = {1, 2, 3};

  private Oaep() {}

  public static OAEPParameterSpec of(MGF1ParameterSpec mask, byte[] label) {
    return new OAEPParameterSpec("SHA-256", "MGF1", mask, new PSource.PSpecified(label));
  }

  /**
   * Runs a control, and returns a trial of parameters. The JDK encrypts, so a provider that ignores
   * a parameter does not count as one that has it.
   */
  public static Trial trial(Hsm hsm, OAEPParameterSpec parameters) throws Exception {
    KeyPair keys = hsm.rsaPair();
    decrypt(hsm, keys, of(MGF1ParameterSpec.SHA256, new byte[0]));

    return Trial.of(() -> decrypt(hsm, keys, parameters));
  }

  private static void decrypt(Hsm hsm, KeyPair keys, OAEPParameterSpec parameters)
      throws Exception {
    String transformation = "RSA/ECB/OAEPWithSHA-256ANDMGF1Padding";
    Cipher software = Cipher.getInstance(transformation, "SunJCE");
    software.init(Cipher.ENCRYPT_MODE, keys.getPublic(), parameters);
    Cipher cipher = hsm.cipher(transformation, Cipher.DECRYPT_MODE, keys.getPrivate(), parameters);

    byte[] decrypted = cipher.doFinal(software.doFinal(TEXT));
    Trial.require(Arrays.equals(decrypted, TEXT), "the text has changed");
  }
}
