// AWS generates AES keys of 128, 192 and 256 bits only.
// Source: documented, user guide, "Supported key types for JCE provider"; the exception is that of JCA
// Prints: InvalidParameterException…
import javax.crypto.KeyGenerator;

class AesKeyOf64Bits {
  public static void main(String[] args) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(64);
    generator.generateKey();
  }
}
