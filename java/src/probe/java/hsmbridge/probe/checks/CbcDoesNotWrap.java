// AES-CBC can unwrap keys, but cannot wrap them.
// Source: documented, user guide, "Supported mechanisms for JCE provider"; the exception is that of JCA
// Prints: UnsupportedOperationException…
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;

class CbcDoesNotWrap {
  public static void main(String[] args) throws Exception {
    Cipher cipher = Cipher.getInstance("AES/CBC/NoPadding", "CloudHSM");
    cipher.init(Cipher.WRAP_MODE, KeyGenerator.getInstance("AES", "CloudHSM").generateKey());
  }
}
