import static org.bouncycastle.cms.CMSAlgorithm.AES256_CBC;
import static org.bouncycastle.cms.CMSAlgorithm.AES256_GCM;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import org.bouncycastle.cms.CMSEnvelopedData;
import org.bouncycastle.cms.Recipient;
import org.bouncycastle.cms.jcajce.JceCMSContentEncryptorBuilder;
import org.bouncycastle.cms.jcajce.JceKeyTransEnvelopedRecipient;
import org.bouncycastle.cms.jcajce.JceKeyTransRecipientInfoGenerator;
import org.junit.jupiter.api.Test;

/**
 * Encrypts and decrypts as the Javadoc of BouncyCastle's {@code CMSEnvelopedDataGenerator} and
 * {@code CMSEnvelopedDataParser} shows.
 */
class CmsEnvelopeTest {

  /** More than the report takes for a habit. */
  private static final int MESSAGES = 60;

  private final PrivateKey key;
  private final X509Certificate certificate;

  CmsEnvelopeTest() throws Exception {
    key = Application.privateKey("rsa");
    certificate = Application.certificate("rsa");
  }

  @Test
  void decryptsOne() throws Exception {
    var recipient = new JceKeyTransEnvelopedRecipient(key).setProvider("CloudHSM");
    assertOpens(Envelopes.withOaep(certificate, AES256_CBC), recipient);
    Application.assertHsmDid("unwrap", "rsa");
  }

  @Test
  void decryptsMany() throws Exception {
    decryptMany(new JceKeyTransEnvelopedRecipient(key));
  }

  @Test
  void decryptsManyWithCloudHsm() throws Exception {
    decryptMany(new JceKeyTransEnvelopedRecipient(key).setProvider("CloudHSM"));
  }

  @Test
  void decryptsGcm() throws Exception {
    var recipient = new JceKeyTransEnvelopedRecipient(key).setProvider("CloudHSM");
    assertOpens(Envelopes.withOaep(certificate, AES256_GCM), recipient);
    Application.assertHsmDid("unwrap", "rsa");
  }

  @Test
  void decryptsPkcs1() throws Exception {
    var recipient = new JceKeyTransEnvelopedRecipient(key);
    assertOpens(Envelopes.withPkcs1(certificate, AES256_CBC), recipient);
    Application.assertHsmDid("unwrap", "rsa");
  }

  @Test
  void encryptsManyWithCloudHsm() throws Exception {
    var message = Envelopes.withOaep(certificate, AES256_CBC);
    var oaep = message.getRecipientInfos().iterator().next().getKeyEncryptionAlgorithm();
    var recipientInfo =
        new JceKeyTransRecipientInfoGenerator(certificate, oaep).setProvider("CloudHSM");
    var encryptor = new JceCMSContentEncryptorBuilder(AES256_CBC).setProvider("CloudHSM");
    for (int i = 0; i < MESSAGES; i++) {
      assertOpens(Envelopes.seal(recipientInfo, encryptor.build()), new DecryptingRecipient(key));
    }
  }

  private void decryptMany(Recipient recipient) throws Exception {
    CMSEnvelopedData message = Envelopes.withOaep(certificate, AES256_CBC);
    for (int i = 0; i < MESSAGES; i++) {
      assertOpens(message, recipient);
    }
    Application.assertHsmDid("unwrap", "rsa");
  }

  private static void assertOpens(CMSEnvelopedData message, Recipient recipient) throws Exception {
    assertArrayEquals(Envelopes.CONTENT, Envelopes.open(message, recipient));
  }
}
