import static org.junit.jupiter.api.Assertions.assertEquals;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.RSADecrypter;
import com.nimbusds.jose.crypto.RSASSASigner;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.util.Set;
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
        Envelopes.withRsa("RSA-OAEP-384", "RSA-OAEP-512", "RSA1_5"),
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

  private static JWSSigner signer(PrivateKey key) throws Exception {
    return key instanceof ECPrivateKey ec ? new ECDSASigner(ec) : new RSASSASigner(key);
  }

  private static String sign(String algorithm, JWSSigner signer) throws Exception {
    var jws = new JWSObject(new JWSHeader(JWSAlgorithm.parse(algorithm)), new Payload("content"));
    jws.sign(signer);
    return jws.serialize();
  }
}
