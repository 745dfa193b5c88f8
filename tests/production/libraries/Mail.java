import java.security.Key;
import java.security.KeyPair;
import java.security.spec.MGF1ParameterSpec;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import javax.security.auth.Destroyable;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cms.*;
import org.bouncycastle.cms.jcajce.*;
import org.bouncycastle.operator.jcajce.JcaAlgorithmParametersConverter;

/** A team's code around BouncyCastle's CMS. */
record Mail(KeyPair pair) {

  CMSEnvelopedData seal(byte[] content, String provider) throws Exception {
      var spec = new OAEPParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, PSource.PSpecified.DEFAULT);
      var oaep = new JcaAlgorithmParametersConverter().getAlgorithmIdentifier(PKCSObjectIdentifiers.id_RSAES_OAEP, spec);
    var recipient = new JceKeyTransRecipientInfoGenerator(new byte[1], oaep, pair.getPublic());
    var encryptor = new JceCMSContentEncryptorBuilder(CMSAlgorithm.AES256_CBC);
    if (provider != null) {
      recipient.setProvider(provider);
      encryptor.setProvider(provider);
    }

    var generator = new CMSEnvelopedDataGenerator();
    generator.addRecipientInfoGenerator(recipient);
    return generator.generate(new CMSProcessableByteArray(content), encryptor.build());
  }

  byte[] open(CMSEnvelopedData message, Recipient recipient) throws Exception {
    return message.getRecipientInfos().iterator().next().getContent(recipient);
  }

  byte[] openAndDestroy(CMSEnvelopedData message) throws Exception {
    try (var recipient = new HsmRecipient(pair.getPrivate())) {
      return open(message, recipient);
    }
  }
}
