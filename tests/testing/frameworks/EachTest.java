import static org.testng.Assert.assertEquals;
import static org.testng.Assert.fail;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import io.hsmbridge.testing.TemporaryHsm;
import java.security.KeyStore;
import javax.crypto.KeyGenerator;
import org.testng.annotations.AfterMethod;
import org.testng.annotations.BeforeMethod;
import org.testng.annotations.Test;

/** Two tests that would see each other's keys in one HSM, and one that fails. */
public class EachTest {
  private TemporaryHsm hsm;

  @BeforeMethod
  public void create() {
    hsm = new TemporaryHsm();
  }

  @AfterMethod(alwaysRun = true)
  public void remove() {
    hsm.close();
  }

  @Test
  public void one() throws Exception {
    makeTheOnlyKey();
  }

  @Test
  public void another() throws Exception {
    makeTheOnlyKey();
  }

  @Test
  public void fails() {
    fail("on purpose");
  }

  private static void makeTheOnlyKey() throws Exception {
    assertEquals(keys().size(), 0);
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    KeyAttributesMapBuilder attributes = new KeyAttributesMapBuilder().put(KeyAttribute.LABEL, "only");
    generator.init(attributes.put(KeyAttribute.SIZE, 256).put(KeyAttribute.TOKEN, true).build());
    generator.generateKey();
    assertEquals(keys().size(), 1);
  }

  private static KeyStore keys() throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    return keys;
  }
}
