import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.util.List;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;

/** Compares {@code HsmContentSigners} with BouncyCastle's provider and a key in software. */
class SignerRemedyTest {

  @Test
  void signsWithTheSameAlgorithms() throws Exception {
    for (String hash : List.of("SHA256", "SHA384", "SHA512")) {
      assertSameAlgorithm(hash + "withRSA", "known-rsa");
      assertSameAlgorithm(hash + "withRSAandMGF1", "known-rsa");
      assertSameAlgorithm(hash + "withECDSA", "known-ec");
    }
  }

  @Test
  void makesTheSameRsaSignature() throws Exception {
    var remedy = HsmContentSigners.of("SHA256withRSA", Application.privateKey("known-rsa"));
    assertArrayEquals(sign(inSoftware("SHA256withRSA", "known-rsa")), sign(remedy));
  }

  @Test
  void leavesNoKeyAlsoIfTheAlgorithmIsRefused() throws Exception {
    PrivateKey key = Application.privateKey("known-ec");
    PublicKey publicKey = Application.certificate("known-ec").getPublicKey();
    Load.assertLeavesNoKey(
        i -> {
          Signature verifier = Signature.getInstance("SHA256withECDSA", "SunEC");
          verifier.initVerify(publicKey);
          verifier.update(Envelopes.CONTENT);
          assertTrue(verifier.verify(sign(HsmContentSigners.of("SHA256withECDSA", key))));
          assertThrows(
              OperatorCreationException.class, () -> HsmContentSigners.of("SHA256withRSA", key));
        });
  }

  private static void assertSameAlgorithm(String algorithm, String label) throws Exception {
    ContentSigner remedy = HsmContentSigners.of(algorithm, Application.privateKey(label));
    ContentSigner stock = inSoftware(algorithm, label);
    assertEquals(stock.getAlgorithmIdentifier(), remedy.getAlgorithmIdentifier());
    CmsSignatureTest.signAndVerify(remedy, label);
  }

  private static ContentSigner inSoftware(String algorithm, String label) throws Exception {
    var key = (PrivateKey) Application.inSoftware(label).getKey(label, Application.PASSWORD);
    return new JcaContentSignerBuilder(algorithm).setProvider(Envelopes.BC).build(key);
  }

  private static byte[] sign(ContentSigner signer) throws Exception {
    signer.getOutputStream().write(Envelopes.CONTENT);
    return signer.getSignature();
  }
}
