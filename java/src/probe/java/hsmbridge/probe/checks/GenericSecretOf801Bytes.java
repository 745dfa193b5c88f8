// Generic secrets have 800 bytes at most.
// Source: documented, user guide, "Supported key types for JCE provider"; the exception is that of JCA
// Prints: InvalidParameterException…
import javax.crypto.KeyGenerator;

class GenericSecretOf801Bytes {
  public static void main(String[] args) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("GenericSecret", "CloudHSM");
    generator.init(800 * 8);
    generator.generateKey();
    generator.init(801 * 8);
    generator.generateKey();
  }
}
