// A new AES key requires the attribute SIZE.
// Source: inferred, AWS's sample SymmetricKeys always gives SIZE; the exception is that of JCA
// Prints: InvalidAlgorithmParameterException…
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.KeyGenerator;

class AesKeyWithoutSize {
  public static void main(String[] args) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(new KeyAttributesMap());
    generator.generateKey();
  }
}
