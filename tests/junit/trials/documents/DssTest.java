import eu.europa.esig.dss.cades.CAdESSignatureParameters;
import eu.europa.esig.dss.cades.signature.CAdESService;
import eu.europa.esig.dss.enumerations.DigestAlgorithm;
import eu.europa.esig.dss.enumerations.EncryptionAlgorithm;
import eu.europa.esig.dss.enumerations.SignatureLevel;
import eu.europa.esig.dss.enumerations.SignaturePackaging;
import eu.europa.esig.dss.model.InMemoryDocument;
import eu.europa.esig.dss.model.SignatureValue;
import eu.europa.esig.dss.model.ToBeSigned;
import eu.europa.esig.dss.spi.DSSSecurityProvider;
import eu.europa.esig.dss.spi.DSSUtils;
import eu.europa.esig.dss.spi.validation.CommonCertificateVerifier;
import eu.europa.esig.dss.token.DSSPrivateKeyEntry;
import eu.europa.esig.dss.token.KeyStoreSignatureTokenConnection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.KeyStore.PasswordProtection;
import java.security.Provider;
import java.security.Security;
import java.util.Date;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The EU's DSS with CAdES baseline B, as in the chapter "Signature creation" of its cookbook. */
class DssTest {
  static final byte[] CONTENT = "Contract".getBytes(StandardCharsets.UTF_8);

  /** One time for all signatures, so that two of them can be compared. */
  private static final Date NOW = new Date();

  /** DSS registers BouncyCastle. A team that adds CloudHSM last has it behind that provider. */
  @BeforeAll
  static void addBouncyCastleBeforeTheHsm() {
    Provider hsm = Application.HSM;
    int position = List.of(Security.getProviders()).indexOf(hsm) + 1;
    Security.insertProviderAt(DSSSecurityProvider.getSecurityProvider(), position);
  }

  @AfterAll
  static void removeBouncyCastle() {
    Security.removeProvider(DSSSecurityProvider.getSecurityProviderName());
  }

  @Test
  void signsWithRsa() throws Exception {
    sign(token(), "rsa", EncryptionAlgorithm.RSA);
  }

  @Test
  void signsWithPss() throws Exception {
    sign(token(), "rsa", EncryptionAlgorithm.RSASSA_PSS);
  }

  @Test
  void signsWithEc() throws Exception {
    sign(token(), "ec", EncryptionAlgorithm.ECDSA);
  }

  private static KeyStoreSignatureTokenConnection token() throws IOException {
    String file = System.getProperty("hsmbridge.keystore");
    var password = new PasswordProtection(Application.PASSWORD);
    return new KeyStoreSignatureTokenConnection(file, "CloudHSM", password);
  }

  /** Signs, and closes the token. */
  private static void sign(
      KeyStoreSignatureTokenConnection token, String label, EncryptionAlgorithm algorithm)
      throws Exception {
    try (token) {
      DSSPrivateKeyEntry key = token.getKey(label);
      Cms.assertSignedByHsm(CONTENT, sign(token, key, algorithm, DigestAlgorithm.SHA256), label);
    }
  }

  /** Signs in the cookbook's three steps. */
  static byte[] sign(
      KeyStoreSignatureTokenConnection token,
      DSSPrivateKeyEntry key,
      EncryptionAlgorithm algorithm,
      DigestAlgorithm digest) {
    var parameters = new CAdESSignatureParameters();
    parameters.setSignatureLevel(SignatureLevel.CAdES_BASELINE_B);
    parameters.setSignaturePackaging(SignaturePackaging.DETACHED);
    parameters.setDigestAlgorithm(digest);
    parameters.setSigningCertificate(key.getCertificate());
    parameters.setCertificateChain(key.getCertificateChain());
    parameters.setEncryptionAlgorithm(algorithm);
    parameters.bLevel().setSigningDate(NOW);

    var service = new CAdESService(new CommonCertificateVerifier());
    var document = new InMemoryDocument(CONTENT);
    ToBeSigned data = service.getDataToSign(document, parameters);
    SignatureValue value = token.sign(data, parameters.getSignatureAlgorithm(), key);
    return DSSUtils.toByteArray(service.signDocument(document, parameters, value));
  }
}
