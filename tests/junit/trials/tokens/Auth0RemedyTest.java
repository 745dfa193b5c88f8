import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.auth0.jwt.JWT;
import com.auth0.jwt.algorithms.Algorithm;
import com.auth0.jwt.exceptions.SignatureVerificationException;
import com.auth0.jwt.interfaces.RSAKeyProvider;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPrivateKey;
import java.security.interfaces.RSAPublicKey;
import java.util.List;
import org.junit.jupiter.api.Test;

/** HsmSignature and HsmHmac, against java-jwt with the same key in software. */
class Auth0RemedyTest {

  @Test
  void signsAlike() throws Exception {
    Twins.assertSignsAlike(
        Twins.signings(),
        (name, pair) -> token(usual(name, pair, pair.inSoftware())),
        (name, pair) -> token(remedy(name, pair)));
  }

  @Test
  void verifiesSignaturesAlike() throws Exception {
    for (Twins.Signing each : Twins.signings()) {
      String name = each.algorithm();
      Twins.Pair pair = each.pair();
      String valid = Jose4jTest.signature(name, pair.inSoftware()).getCompactSerialization();

      assertVerifiesAlike(usual(name, pair, null), remedy(name, pair), valid);
    }
  }

  @Test
  void refusesWhatItCannotSign() throws Exception {
    Twins.Pair pair = Twins.pair("known-ec384");
    Twins.assertBothRefuse(
        () -> token(usual("ES256", pair, pair.inSoftware())), () -> token(remedy("ES256", pair)));

    Algorithm withoutKey = usual("ES384", pair, null);
    Twins.assertBothRefuse(
        () -> token(withoutKey), () -> token(new HsmSignature(withoutKey, () -> null)));
    assertThrows(
        IllegalArgumentException.class, () -> new HsmSignature(Algorithm.none(), pair::inHsm));
  }

  @Test
  void macsAlike() throws Exception {
    Twins.Secret secret = Twins.secret(512);
    byte[] bytes = secret.inSoftware().getEncoded();
    var usual =
        List.of(Algorithm.HMAC256(bytes), Algorithm.HMAC384(bytes), Algorithm.HMAC512(bytes));
    var key = secret.inHsm();
    var remedies = List.of(HsmHmac.hmac256(key), HsmHmac.hmac384(key), HsmHmac.hmac512(key));

    Load.assertLeavesNoKey(
        i -> {
          Algorithm remedy = remedies.get(i % 3);
          assertEquals(token(usual.get(i % 3)), token(remedy));

          var jws = Jose4jTest.signature(remedy.getName(), secret.inSoftware());
          assertVerifiesAlike(usual.get(i % 3), remedy, jws.getCompactSerialization());
        });
  }

  @Test
  void takesAPaddedMacAndAShortKeyAsTheLibraryDoes() throws Exception {
    Twins.Secret secret = Twins.secret(128);
    Algorithm usual = Algorithm.HMAC256(secret.inSoftware().getEncoded());
    String padded = token(usual) + "=";

    assertEquals(Tokens.SUBJECT, subjectOf(padded, usual));
    assertEquals(Tokens.SUBJECT, subjectOf(padded, HsmHmac.hmac256(secret.inHsm())));
  }

  @Test
  void tellsAnOutageFromAWrongMac() throws Exception {
    Algorithm remedy = HsmHmac.hmac256(Twins.secret(256).inHsm());
    String valid = token(remedy);
    String forged = token(Algorithm.HMAC256("another"));

    var wrong = assertThrows(SignatureVerificationException.class, () -> subjectOf(forged, remedy));
    assertNull(wrong.getCause());
    Failures.assertShowsOutage("sign", () -> subjectOf(valid, remedy));
  }

  private static void assertVerifiesAlike(Algorithm usual, Algorithm remedy, String valid) {
    assertEquals(Tokens.SUBJECT, subjectOf(valid, remedy));

    String[] parts = valid.split("\\.");
    String unsigned = parts[0] + "." + parts[1] + ".";
    String otherClaims = parts[0] + ".e30." + parts[2];
    for (String broken : List.of(otherClaims, unsigned, unsigned + "*", token(Algorithm.none()))) {
      Twins.assertBothRefuse(() -> subjectOf(broken, usual), () -> subjectOf(broken, remedy));
    }
  }

  private static Algorithm remedy(String name, Twins.Pair pair) {
    return new HsmSignature(usual(name, pair, pair.inHsm()), pair::inHsm);
  }

  private static Algorithm usual(String name, Twins.Pair pair, PrivateKey key) {
    return switch (name) {
      case "PS256" -> Algorithm.RSA256PSS(new WithId(pair, key));
      case "PS384" -> Algorithm.RSA384PSS(new WithId(pair, key));
      case "PS512" -> Algorithm.RSA512PSS(new WithId(pair, key));
      case "ES256" -> Algorithm.ECDSA256((ECPublicKey) pair.publicKey(), (ECPrivateKey) key);
      case "ES384" -> Algorithm.ECDSA384((ECPublicKey) pair.publicKey(), (ECPrivateKey) key);
      default -> Algorithm.ECDSA512((ECPublicKey) pair.publicKey(), (ECPrivateKey) key);
    };
  }

  private static String token(Algorithm algorithm) {
    return JWT.create().withSubject(Tokens.SUBJECT).sign(algorithm);
  }

  private static String subjectOf(String token, Algorithm algorithm) {
    return JWT.require(algorithm).build().verify(token).getSubject();
  }

  private record WithId(Twins.Pair pair, PrivateKey key) implements RSAKeyProvider {
    @Override
    public RSAPublicKey getPublicKeyById(String id) {
      return (RSAPublicKey) pair.publicKey();
    }

    @Override
    public RSAPrivateKey getPrivateKey() {
      return (RSAPrivateKey) key;
    }

    @Override
    public String getPrivateKeyId() {
      return pair.label();
    }
  }
}
