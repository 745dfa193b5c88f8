// A modified AES-GCM ciphertext is refused with JCA's standard exception.
// Source: inferred from the documentation of Cipher
// Prints: AEADBadTagException…
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.spec.GCMParameterSpec;

class GcmWrongTag {
  public static void main(String[] args) throws Exception {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    cipher.init(
        Cipher.DECRYPT_MODE,
        KeyGenerator.getInstance("AES", "CloudHSM").generateKey(),
        new GCMParameterSpec(128, new byte[12]));
    cipher.doFinal(new byte[32]);
  }
}
