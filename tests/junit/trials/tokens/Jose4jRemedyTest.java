import org.jose4j.jwe.JsonWebEncryption;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.junit.jupiter.api.Test;

/** HsmJose4j, against jose4j with the same key in software. */
class Jose4jRemedyTest {

  @Test
  void signsAlike() throws Exception {
    Twins.assertSignsAlike(
        Twins.signings("RS256"),
        (algorithm, pair) ->
            Jose4jTest.signature(algorithm, pair.inSoftware()).getCompactSerialization(),
        Jose4jRemedyTest::signInHsm);
  }

  @Test
  void refusesTheWrongCurve() throws Exception {
    Twins.Pair pair = Twins.pair("known-ec384");
    Twins.assertBothRefuse(
        () -> Jose4jTest.signature("ES256", pair.inSoftware()).getCompactSerialization(),
        () -> signInHsm("ES256", pair));
  }

  @Test
  void decryptsRsaAlike() throws Exception {
    Envelopes.assertOpensAlike(
        Envelopes.withRsa(), Jose4jRemedyTest::inSoftware, Jose4jRemedyTest::inHsm);
  }

  @Test
  void refusesRsa15AsTheLibraryDoes() throws Exception {
    Twins.Pair pair = Twins.pair("known-rsa");
    String token = Envelopes.byNimbus(pair.publicKey(), "RSA1_5", "A256GCM");

    Twins.assertBothRefuse(() -> inSoftware(pair, token), () -> inHsm(pair, token));
  }

  @Test
  void showsAnOutage() throws Exception {
    Twins.Pair pair = Twins.pair("known-rsa");
    String token = Envelopes.byNimbus(pair.publicKey(), "RSA-OAEP-256", "A256GCM");

    Failures.assertShowsOutage("decrypt", () -> inHsm(pair, token));
  }

  private static String signInHsm(String algorithm, Twins.Pair pair) throws Exception {
    JsonWebSignature jws = Jose4jTest.signature(algorithm, pair.inHsm());
    jws.setProviderContext(HsmJose4j.forSigning());
    return jws.getCompactSerialization();
  }

  static String inSoftware(Twins.Pair pair, String token) throws Exception {
    return Jose4jTest.with(pair.inSoftware()).subjectOf(token);
  }

  static String inHsm(Twins.Pair pair, String token) throws Exception {
    JsonWebEncryption jwe = Jose4jTest.encryption(token, pair.inHsm());
    jwe.setProviderContext(HsmJose4j.forDecrypting());
    return JwtClaims.parse(jwe.getPayload()).getSubject();
  }
}
