import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.testing.Drill;
import io.hsmbridge.testing.TestHsm;
import java.security.Key;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Signature;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

/** A user's tests with a twin. The last one is meant to fail. */
@CloudHsmTest(hsms = 3, twin = "keys.json")
class AnnotatedTest {

  @RepeatedTest(2)
  void findsNoKeyOfAnEarlierTest(Provider provider) throws Exception {
    assertNull(find("scratch", provider));

    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, "scratch");
    attributes.put(KeyAttribute.SIZE, 256);
    attributes.put(KeyAttribute.TOKEN, true);
    KeyGenerator keys = KeyGenerator.getInstance("AES", provider);
    keys.init(attributes);
    keys.generateKey();
  }

  @Test
  void survivesTheLossOfAnHsm(Provider provider, TestHsm hsm) throws Exception {
    Key key = find("production-mac", provider);
    assertTrue(hsm.drill(Drill.LOSE_HSM, () -> authenticate(key, provider)).survived());
  }

  @Test
  void asksForAnAlgorithmThatAwsLacks(Provider provider) throws Exception {
    Signature.getInstance("SHA256withECDSAinP1363Format", provider);
  }

  private static Key find(String label, Provider provider) throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
    keys.load(null, null);
    return keys.getKey(label, null);
  }

  private static void authenticate(Key key, Provider provider) throws Exception {
    Mac mac = Mac.getInstance("HmacSHA256", provider);
    mac.init(key);
    mac.doFinal(new byte[1]);
  }
}
