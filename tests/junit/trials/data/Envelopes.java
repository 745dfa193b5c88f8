import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.cert.X509Certificate;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.cms.CMSEnvelopedData;
import org.bouncycastle.cms.CMSEnvelopedDataGenerator;
import org.bouncycastle.cms.CMSProcessableByteArray;
import org.bouncycastle.cms.Recipient;
import org.bouncycastle.cms.RecipientInfoGenerator;
import org.bouncycastle.cms.jcajce.JceCMSContentEncryptorBuilder;
import org.bouncycastle.cms.jcajce.JceKeyTransRecipientInfoGenerator;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.OutputEncryptor;

/** Makes and opens the messages of CMS. */
final class Envelopes {
  /** More than the HSM's AES-GCM takes. */
  static final byte[] CONTENT = "an invoice".repeat(2_000).getBytes(UTF_8);

  static final BouncyCastleProvider BC = new BouncyCastleProvider();

  private Envelopes() {}

  static OutputEncryptor encryptor(ASN1ObjectIdentifier cipher) throws Exception {
    return new JceCMSContentEncryptorBuilder(cipher).setProvider(BC).build();
  }

  static CMSEnvelopedData withOaep(X509Certificate certificate, ASN1ObjectIdentifier cipher)
      throws Exception {
    return seal(OaepRecipientInfo.of(certificate).setProvider(BC), encryptor(cipher));
  }

  static CMSEnvelopedData withPkcs1(X509Certificate certificate, ASN1ObjectIdentifier cipher)
      throws Exception {
    var recipientInfo = new JceKeyTransRecipientInfoGenerator(certificate).setProvider(BC);
    return seal(recipientInfo, encryptor(cipher));
  }

  static CMSEnvelopedData seal(RecipientInfoGenerator recipient, OutputEncryptor encryptor)
      throws Exception {
    var generator = new CMSEnvelopedDataGenerator();
    generator.addRecipientInfoGenerator(recipient);
    return generator.generate(new CMSProcessableByteArray(CONTENT), encryptor);
  }

  /** Parses the message anew, so that threads can share it. */
  static byte[] open(CMSEnvelopedData message, Recipient recipient) throws Exception {
    var parsed = new CMSEnvelopedData(message.getEncoded());
    return parsed.getRecipientInfos().iterator().next().getContent(recipient);
  }
}
