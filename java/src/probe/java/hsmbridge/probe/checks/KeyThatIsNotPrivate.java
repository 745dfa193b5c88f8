// A key may be generated with PRIVATE false, although AWS's PKCS#11 library refuses that.
// Source: inferred, https://docs.aws.amazon.com/cloudhsm/latest/userguide/java-lib-attributes_5.html
// Prints: AES
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.KeyGenerator;

class KeyThatIsNotPrivate {
  public static void main(String[] args) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.SIZE, 256);
    attributes.put(KeyAttribute.PRIVATE, false);
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(attributes);
    System.out.println(generator.generateKey().getAlgorithm());
  }
}
