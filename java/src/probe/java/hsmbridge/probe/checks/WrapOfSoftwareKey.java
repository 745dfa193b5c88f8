// Only keys in the HSM can be wrapped: import a software key first.
// Source: seen, https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/82
// Prints: InvalidKeyException: Non CloudHsm key is not supported for this cipher operation…
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.spec.SecretKeySpec;

class WrapOfSoftwareKey {
  public static void main(String[] args) throws Exception {
    Cipher cipher = Cipher.getInstance("AESWrap/ECB/NoPadding", "CloudHSM");
    cipher.init(Cipher.WRAP_MODE, KeyGenerator.getInstance("AES", "CloudHSM").generateKey());
    cipher.wrap(new SecretKeySpec(new byte[32], "AES"));
  }
}
