import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWEAlgorithm;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.RSADecrypter;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jca.JWEJCAContext;
import io.hsmbridge.testing.TestHsm;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.security.interfaces.ECPrivateKey;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/** HsmJwsSigners and HsmRsaDecrypter, against Nimbus with the same key in software. */
class NimbusRemedyTest {

  @Test
  void signsAlike() throws Exception {
    Twins.assertSignsAlike(
        Twins.signings("RS256"),
        (algorithm, pair) -> sign(algorithm, signer(pair.inSoftware())),
        (algorithm, pair) -> sign(algorithm, HsmJwsSigners.inHsm(signer(pair.inHsm()))));
  }

  @Test
  void refusesTheWrongCurve() throws Exception {
    Twins.Pair pair = Twins.pair("known-ec384");
    Twins.assertBothRefuse(
        () -> sign("ES256", signer(pair.inSoftware())),
        () -> sign("ES256", HsmJwsSigners.inHsm(signer(pair.inHsm()))));
  }

  @Test
  void decryptsRsaAlike() throws Exception {
    Envelopes.assertOpensAlike(
        Envelopes.withRsa("RSA-OAEP-384", "RSA-OAEP-512"),
        (pair, token) -> NimbusTest.with(new RSADecrypter(pair.inSoftware())).subjectOf(token),
        (pair, token) -> NimbusTest.with(new HsmRsaDecrypter(pair.inHsm())).subjectOf(token));
  }

  @Test
  void defersCriticalHeaders() throws Exception {
    Twins.Pair pair = Twins.pair("known-rsa");
    String token = Envelopes.withCriticalHeader(pair.publicKey(), "RSA-OAEP-256");

    var decrypter = new HsmRsaDecrypter(pair.inHsm(), Set.of("tenant"), null);

    assertEquals(Tokens.SUBJECT, NimbusTest.with(decrypter).subjectOf(token));
  }

  @Test
  void refusesRsa15WithoutAskingTheHsm() throws Exception {
    Twins.Pair pair = Twins.pair("known-rsa");
    String token = Envelopes.byNimbus(pair.publicKey(), "RSA1_5", "A256GCM");
    var usual = NimbusTest.with(new RSADecrypter(pair.inSoftware()));
    assertEquals(Tokens.SUBJECT, usual.subjectOf(token));

    var remedy = new HsmRsaDecrypter(pair.inHsm());
    var refusal = assertThrows(JOSEException.class, () -> NimbusTest.with(remedy).subjectOf(token));

    assertTrue(refusal.getMessage().startsWith("RSA1_5 is refused"), refusal.getMessage());
    assertFalse(TestHsm.current().operations(pair.label()).containsKey("decrypt"));
    assertFalse(remedy.supportedJWEAlgorithms().contains(JWEAlgorithm.parse("RSA1_5")));
    assertTrue(remedy.supportedJWEAlgorithms().contains(JWEAlgorithm.RSA_OAEP_256));
  }

  @Test
  void refusesCloudHsmButNoOtherProviderInItsContext() throws Exception {
    Twins.Pair pair = Twins.pair("known-rsa");
    String token = Envelopes.byNimbus(pair.publicKey(), "RSA-OAEP-256", "A128CBC-HS256");
    List<BiConsumer<JWEJCAContext, Provider>> setters =
        List.of(
            JWEJCAContext::setProvider,
            JWEJCAContext::setKeyEncryptionProvider,
            JWEJCAContext::setContentEncryptionProvider,
            JWEJCAContext::setMACProvider);

    for (var setter : setters) {
      var remedy = new HsmRsaDecrypter(pair.inHsm());
      setter.accept(remedy.getJCAContext(), Application.HSM);
      var e = assertThrows(JOSEException.class, () -> NimbusTest.with(remedy).subjectOf(token));
      assertTrue(e.getMessage().contains("must not name CloudHSM"), e.getMessage());
    }

    var remedy = new HsmRsaDecrypter(pair.inHsm());
    remedy.getJCAContext().setContentEncryptionProvider(Security.getProvider("SunJCE"));
    assertEquals(Tokens.SUBJECT, NimbusTest.with(remedy).subjectOf(token));
  }

  @Test
  void showsAnOutage() throws Exception {
    Twins.Pair pair = Twins.pair("known-rsa");
    String token = Envelopes.byNimbus(pair.publicKey(), "RSA-OAEP-256", "A256GCM");
    var remedy = NimbusTest.with(new HsmRsaDecrypter(pair.inHsm()));

    Failures.assertShowsOutage("decrypt", () -> remedy.subjectOf(token));
  }

  private static JWSSigner signer(PrivateKey key) throws Exception {
    return key instanceof ECPrivateKey ec ? new ECDSASigner(ec) : new RSASSASigner(key);
  }

  private static String sign(String algorithm, JWSSigner signer) throws Exception {
    var jws = new JWSObject(new JWSHeader(JWSAlgorithm.parse(algorithm)), new Payload("content"));
    jws.sign(signer);
    return jws.serialize();
  }
}
