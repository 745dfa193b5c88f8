// The AES-CMAC KDF computes MACs of prefix, counter and suffix. A 128-bit key is the first MAC.
// Source: documented, AWS's sample AesCmacKdfOperationsRunner, and NIST SP 800-108
// Prints: true
import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfFixedInputData;
import com.amazonaws.cloudhsm.jce.provider.AesCmacKdfParameterSpec;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.SecretKeySpec;

class CmacKdf {
  public static void main(String[] args) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.SIZE, 256);
    attributes.put(KeyAttribute.DERIVE, true);
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(attributes);
    SecretKey base = generator.generateKey();
    KeyAttributesMap derived = new KeyAttributesMap();
    derived.put(KeyAttribute.SIZE, 128);
    AesCmacKdfFixedInputData data = new AesCmacKdfFixedInputData(8, new byte[] {7}, new byte[] {9});
    SecretKey key =
        SecretKeyFactory.getInstance("AES", "CloudHSM")
            .generateSecret(new AesCmacKdfParameterSpec(derived, data, base));
    Mac mac = Mac.getInstance("AESCMAC", "CloudHSM");
    mac.init(base);
    SecretKey expected = new SecretKeySpec(mac.doFinal(new byte[] {7, 1, 9}), "AES");
    System.out.println(Arrays.equals(encrypt(key, "CloudHSM"), encrypt(expected, "SunJCE")));
  }

  private static byte[] encrypt(SecretKey key, String provider) throws Exception {
    Cipher cipher = Cipher.getInstance("AES/ECB/NoPadding", provider);
    cipher.init(Cipher.ENCRYPT_MODE, key);
    return cipher.doFinal(new byte[16]);
  }
}
