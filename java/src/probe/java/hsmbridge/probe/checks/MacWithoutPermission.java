// A key without SIGN cannot compute an HMAC.
// Source: inferred from the message in issue 69 of aws-samples/aws-cloudhsm-jce-examples
// Prints: KeyUsageException…
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;

class MacWithoutPermission {
  public static void main(String[] args) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.SIZE, 256);
    attributes.put(KeyAttribute.SIGN, false);
    KeyGenerator generator = KeyGenerator.getInstance("HmacSHA256", "CloudHSM");
    generator.init(attributes);
    Mac mac = Mac.getInstance("HmacSHA256", "CloudHSM");
    mac.init(generator.generateKey());
    mac.doFinal(new byte[16]);
  }
}
