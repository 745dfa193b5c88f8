import static org.bouncycastle.cms.CMSAlgorithm.AES256_CBC;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.hsmbridge.junit.CloudHsmTest;
import org.bouncycastle.cms.CMSException;
import org.junit.jupiter.api.Test;

/** A cluster that allows BouncyCastle's default padding too. It needs its own JVM. */
@CloudHsmTest(clusterMode = "non-fips")
class CmsNonFipsRemedyTest {

  @Test
  void decryptsManyWithEitherPadding() throws Exception {
    var recipient = new DecryptingRecipient(Application.privateKey("rsa"));
    var oaep = Envelopes.withOaep(Application.certificate("rsa"), AES256_CBC);
    var pkcs1 = Envelopes.withPkcs1(Application.certificate("rsa"), AES256_CBC);
    var forAnother = Envelopes.withPkcs1(Application.certificate("known-rsa"), AES256_CBC);

    Load.assertLeavesNoKey(
        i -> {
          byte[] content = Envelopes.open(i % 2 == 0 ? oaep : pkcs1, recipient);
          assertArrayEquals(Envelopes.CONTENT, content);
        });
    assertThrows(CMSException.class, () -> Envelopes.open(forAnother, recipient));
    Application.assertHsmDid("decrypt", "rsa");
  }
}
