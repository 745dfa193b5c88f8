import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertNull;
import static org.junit.Assert.assertTrue;

import io.hsmbridge.testing.TemporaryHsm;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import org.junit.After;
import org.junit.Before;
import org.junit.Test;
import org.testng.annotations.AfterMethod;
import org.testng.annotations.BeforeMethod;

/** A user's three tests, of which one would fail with AWS. They run with JUnit 4 and with TestNG. */
@org.testng.annotations.Test
public class ReceiptsTest {
  private TemporaryHsm hsm;
  private KeyPair pair;

  @Before
  @BeforeMethod
  public void makeKeys() throws Exception {
    hsm = new TemporaryHsm();
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    pair = generator.generateKeyPair();
  }

  @After
  @AfterMethod(alwaysRun = true)
  public void removeHsm() {
    hsm.close();
  }

  @Test
  public void theKeyHasNoBytes() {
    assertNull(pair.getPrivate().getEncoded());
  }

  @Test
  public void signsForTheArchive() throws Exception {
    assertTrue(Receipts.forTheArchive(pair.getPrivate()).length > 64);
  }

  @Test
  public void signsForTheBrowser() throws Exception {
    assertEquals(64, Receipts.forTheBrowser(pair.getPrivate()).length);
  }
}
