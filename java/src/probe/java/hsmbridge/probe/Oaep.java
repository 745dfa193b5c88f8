package hsmbridge.probe;

import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyPair;
import java.security.spec.MGF1ParameterSpec;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;

/** RSA-OAEP with SHA-256, for the checks of its other parameters. */
public final class Oaep {

  private static final String NAMED = "RSA/ECB/OAEPWithSHA-256ANDMGF1Padding";
  private static final String WITH_AES = "RSAAESWrap/ECB/OAEPWithSHA-256ANDMGF1Padding";
  private static final int MODULUS_BYTES = 256;

  private final Hsm hsm;
  private final KeyPair inSoftware;
  private final KeyPair inHsm;
  private final Key aes;

  private Oaep(Hsm hsm) throws Exception {
    this.hsm = hsm;
    inSoftware = Hsm.softwarePair("RSA", 2048);
    inHsm = hsm.imported(inSoftware);
    aes = hsm.aesKey();
  }

  public static OAEPParameterSpec of(MGF1ParameterSpec mask, byte[] label) {
    return new OAEPParameterSpec("SHA-256", "MGF1", mask, new PSource.PSpecified(label));
  }

  /**
   * Runs a control, and returns a trial of parameters in each mode of the cipher. The JDK is on the
   * other side, so a provider that ignores a parameter does not count as one that has it.
   */
  public static Trial trial(Hsm hsm, OAEPParameterSpec parameters) throws Exception {
    Oaep oaep = new Oaep(hsm);
    for (Trial.Calls control : oaep.modes(of(MGF1ParameterSpec.SHA256, new byte[0])).values()) {
      control.run();
    }

    // AWS may take no parameters at all for these two, so they have no control.
    Map<String, Trial.Calls> ways = new HashMap<>(oaep.modes(parameters));
    ways.put("OAEPPadding", () -> oaep.decrypt("RSA/ECB/OAEPPadding", parameters));
    ways.put("RSAAESWrap", () -> oaep.wrap(WITH_AES, parameters));
    return Trial.ofAll(ways);
  }

  private Map<String, Trial.Calls> modes(OAEPParameterSpec parameters) {
    return Map.of(
        "encrypt", () -> encrypt(parameters),
        "decrypt", () -> decrypt(NAMED, parameters),
        "wrap", () -> wrap(NAMED, parameters),
        "unwrap", () -> unwrap(parameters));
  }

  private void encrypt(OAEPParameterSpec parameters) throws GeneralSecurityException {
    Cipher cipher = hsm.cipher(NAMED, Cipher.ENCRYPT_MODE, inHsm.getPublic(), parameters);
    decryptInSoftware(cipher.doFinal(new byte[16]), parameters);
  }

  private void decrypt(String transformation, OAEPParameterSpec parameters)
      throws GeneralSecurityException {
    Cipher cipher = hsm.cipher(transformation, Cipher.DECRYPT_MODE, inHsm.getPrivate(), parameters);
    cipher.doFinal(encryptInSoftware(parameters));
  }

  private void wrap(String transformation, OAEPParameterSpec parameters)
      throws GeneralSecurityException {
    Cipher cipher = hsm.cipher(transformation, Cipher.WRAP_MODE, inHsm.getPublic(), parameters);
    decryptInSoftware(Arrays.copyOf(cipher.wrap(aes), MODULUS_BYTES), parameters);
  }

  private void unwrap(OAEPParameterSpec parameters) throws GeneralSecurityException {
    Cipher cipher = hsm.cipher(NAMED, Cipher.UNWRAP_MODE, inHsm.getPrivate(), parameters);
    hsm.unwrap(cipher, encryptInSoftware(parameters));
  }

  private byte[] encryptInSoftware(OAEPParameterSpec parameters) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance(NAMED, "SunJCE");
    cipher.init(Cipher.ENCRYPT_MODE, inSoftware.getPublic(), parameters);
    return cipher.doFinal(new byte[32]);
  }

  private void decryptInSoftware(byte[] encrypted, OAEPParameterSpec parameters)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance(NAMED, "SunJCE");
    cipher.init(Cipher.DECRYPT_MODE, inSoftware.getPrivate(), parameters);
    cipher.doFinal(encrypted);
  }
}
