import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.security.cert.X509Certificate;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import org.bouncycastle.cms.CMSProcessableByteArray;
import org.bouncycastle.cms.CMSSignedData;
import org.bouncycastle.cms.CMSSignedDataGenerator;
import org.bouncycastle.cms.SignerInformation;
import org.bouncycastle.cms.jcajce.JcaSignerInfoGeneratorBuilder;
import org.bouncycastle.cms.jcajce.JcaSimpleSignerInfoVerifierBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.operator.jcajce.JcaDigestCalculatorProviderBuilder;
import org.junit.jupiter.api.Test;

/** Signs as the Javadoc of BouncyCastle's {@code CMSSignedDataGenerator} shows. */
class CmsSignatureTest {

  @Test
  void signsWithBouncyCastlesProvider() throws Exception {
    var builder = new JcaContentSignerBuilder("SHA256withRSA").setProvider(Envelopes.BC);
    signAndVerify(builder.build(Application.privateKey("rsa")), "rsa");
  }

  @Test
  void signsWithRsaAndNoProvider() throws Exception {
    var builder = new JcaContentSignerBuilder("SHA256withRSA");
    signAndVerify(builder.build(Application.privateKey("rsa")), "rsa");
  }

  @Test
  void signsWithEcAndNoProvider() throws Exception {
    var builder = new JcaContentSignerBuilder("SHA256withECDSA");
    signAndVerify(builder.build(Application.privateKey("ec")), "ec");
  }

  @Test
  void signsWithAnotherSaltAndNoProvider() throws Exception {
    signAndVerify(withAnotherSalt().build(Application.privateKey("rsa")), "rsa");
  }

  @Test
  void signsWithAnotherSaltAndCloudHsm() throws Exception {
    var builder = withAnotherSalt().setProvider("CloudHSM");
    signAndVerify(builder.build(Application.privateKey("rsa")), "rsa");
  }

  private static JcaContentSignerBuilder withAnotherSalt() {
    var pss = new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, 20, 1);
    return new JcaContentSignerBuilder("SHA256withRSAandMGF1", pss);
  }

  static void signAndVerify(ContentSigner signer, String label) throws Exception {
    X509Certificate certificate = Application.certificate(label);
    var digests = new JcaDigestCalculatorProviderBuilder().build();
    var generator = new CMSSignedDataGenerator();
    generator.addSignerInfoGenerator(
        new JcaSignerInfoGeneratorBuilder(digests).build(signer, certificate));
    var content = new CMSProcessableByteArray("an invoice".getBytes(UTF_8));
    byte[] message = generator.generate(content, true).getEncoded();

    SignerInformation signed = new CMSSignedData(message).getSignerInfos().iterator().next();
    var verifier = new JcaSimpleSignerInfoVerifierBuilder().setProvider(Envelopes.BC);
    assertTrue(signed.verify(verifier.build(certificate.getPublicKey())));
    Application.assertHsmDid("sign", label);
  }
}
