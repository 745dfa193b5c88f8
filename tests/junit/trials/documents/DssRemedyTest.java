import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import eu.europa.esig.dss.enumerations.DigestAlgorithm;
import eu.europa.esig.dss.enumerations.EncryptionAlgorithm;
import eu.europa.esig.dss.enumerations.SignatureAlgorithm;
import eu.europa.esig.dss.model.DSSException;
import eu.europa.esig.dss.model.Digest;
import eu.europa.esig.dss.model.ToBeSigned;
import eu.europa.esig.dss.spi.DSSUtils;
import eu.europa.esig.dss.token.DSSPrivateKeyEntry;
import eu.europa.esig.dss.token.KeyStoreSignatureTokenConnection;
import io.hsmbridge.junit.ExpectFinding;
import io.hsmbridge.testing.TestHsm;
import java.io.IOException;
import java.security.KeyStore.PasswordProtection;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.cms.SignedData;
import org.bouncycastle.asn1.cms.SignerInfo;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** {@link HsmSignatureToken}, compared with DSS's token for a PKCS#12 file. */
class DssRemedyTest {
  private static final String RSA = "known-rsa";
  private static final DigestAlgorithm SHA256 = DigestAlgorithm.SHA256;
  private static final Digest DIGEST = new Digest(SHA256, DSSUtils.digest(SHA256, DssTest.CONTENT));

  private final HsmSignatureToken token =
      new HsmSignatureToken(
          System.getProperty("hsmbridge.keystore"), new PasswordProtection(Application.PASSWORD));

  DssRemedyTest() throws IOException {}

  @BeforeAll
  static void addBouncyCastle() {
    DssTest.addBouncyCastleBeforeTheHsm();
  }

  @AfterEach
  void closeTheToken() {
    token.close();
  }

  @AfterAll
  static void removeBouncyCastle() {
    DssTest.removeBouncyCastle();
  }

  @Test
  void signsTheSameWithRsa() throws Exception {
    assertSignsTheSame(RSA, EncryptionAlgorithm.RSA, SHA256);
    assertSignsTheSame(RSA, EncryptionAlgorithm.RSASSA_PSS, SHA256);
    assertSignsTheSame(RSA, EncryptionAlgorithm.RSASSA_PSS, DigestAlgorithm.SHA512);

    assertEquals(Map.of("sign", 3L), TestHsm.current().operations(RSA));
  }

  @Test
  void signsTheSameWithEc() throws Exception {
    assertSignsTheSame("known-ec", EncryptionAlgorithm.ECDSA, SHA256);
    assertSignsTheSame("known-ec521", EncryptionAlgorithm.ECDSA, DigestAlgorithm.SHA512);
  }

  @Test
  void signsADigestTheSame() throws Exception {
    try (var usual = inSoftware(RSA)) {
      assertArrayEquals(
          usual.signDigest(DIGEST, usual.getKey(RSA)).getValue(),
          token.signDigest(DIGEST, token.getKey(RSA)).getValue());
    }
  }

  @Test
  @ExpectFinding(name = "unsupported-algorithm", reason = "The remedy gives it up")
  void cannotSignADigestWithPss() {
    DSSPrivateKeyEntry key = token.getKey(RSA);
    var pss = SignatureAlgorithm.RSA_SSA_PSS_SHA256_MGF1;

    assertThrows(DSSException.class, () -> token.signDigest(DIGEST, pss, key));
  }

  @Test
  void signsOnManyThreads() throws Exception {
    DSSPrivateKeyEntry key = token.getKey("ec");
    Load.assertLeavesNoKey(i -> token.sign(new ToBeSigned(DssTest.CONTENT), SHA256, key));

    assertEquals(Map.of("sign", 100L), TestHsm.current().operations("ec"));
  }

  private void assertSignsTheSame(String label, EncryptionAlgorithm algorithm, DigestAlgorithm hash)
      throws Exception {
    byte[] remedied = DssTest.sign(token, token.getKey(label), algorithm, hash);
    try (var software = inSoftware(label)) {
      byte[] usual = DssTest.sign(software, software.getKey(label), algorithm, hash);
      assertEquals(withoutSignatureValue(usual), withoutSignatureValue(remedied));
    }
    Cms.assertSignedByHsm(DssTest.CONTENT, remedied, label);
  }

  private static List<Object> withoutSignatureValue(byte[] signature) throws IOException {
    SignedData data = Cms.parse(signature);
    SignerInfo signer = SignerInfo.getInstance(data.getSignerInfos().getObjectAt(0));
    return List.of(
        data.getCertificates(),
        signer.getSID().toASN1Primitive(),
        signer.getDigestAlgorithm(),
        signer.getDigestEncryptionAlgorithm(),
        signer.getAuthenticatedAttributes());
  }

  private static KeyStoreSignatureTokenConnection inSoftware(String label) {
    var file = Twin.class.getResourceAsStream("/" + label + ".p12");
    return new KeyStoreSignatureTokenConnection(
        file, "PKCS12", new PasswordProtection(Application.PASSWORD));
  }
}
