import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.jsonwebtoken.JwtBuilder;
import io.jsonwebtoken.JwtException;
import io.jsonwebtoken.JwtParser;
import io.jsonwebtoken.JwtParserBuilder;
import io.jsonwebtoken.Jwts;
import io.jsonwebtoken.UnsupportedJwtException;
import io.jsonwebtoken.security.SignatureAlgorithm;
import io.jsonwebtoken.security.WeakKeyException;
import java.security.KeyException;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Security;
import java.util.List;
import org.jose4j.jws.JsonWebSignature;
import org.junit.jupiter.api.Test;

/** HsmJjwt, HsmJjwtMac and HsmRsaOaep, against jjwt with the same key in software. */
class JjwtRemedyTest {

  @Test
  void signsAlike() throws Exception {
    Twins.assertSignsAlike(
        Twins.signings("RS256"),
        (algorithm, pair) -> sign(Jwts.builder(), algorithm, pair.inSoftware()),
        (algorithm, pair) -> sign(HsmJjwt.builder(), algorithm, pair.inHsm()));
  }

  @Test
  void choosesTheAlgorithmByTheKey() throws Exception {
    Twins.Pair pair = Twins.pair("known-ec384");

    Twins.assertSameToken(
        token(Jwts.builder().signWith(pair.inSoftware())),
        token(HsmJjwt.builder().signWith(pair.inHsm())),
        pair.publicKey());
    Twins.assertBothRefuse(
        () -> sign(Jwts.builder(), "ES256", pair.inSoftware()),
        () -> sign(HsmJjwt.builder(), "ES256", pair.inHsm()));
  }

  @Test
  void macsAlike() throws Exception {
    for (int bits : List.of(256, 384, 512)) {
      Twins.Secret secret = Twins.secret(bits);
      var mac = new HsmJjwtMac(secret.label(), bits);

      assertEquals(token(Jwts.builder().signWith(secret.inSoftware())), token(mac.builder()));
    }
  }

  @Test
  void verifiesMacsUnderLoad() throws Exception {
    Twins.Secret secret = Twins.secret(512);
    var mac = new HsmJjwtMac(secret.label(), 512);
    JwtParser parser = mac.parser().build();
    String valid = Jose4jTest.signature("HS256", secret.inSoftware()).getCompactSerialization();
    String forged = token(Jwts.builder().signWith(Jwts.SIG.HS256.key().build()));
    JwtParser usual = Jwts.parser().verifyWith(secret.inSoftware()).build();

    Load.assertLeavesNoKey(
        i -> {
          assertEquals(Tokens.SUBJECT, parser.parseSignedClaims(valid).getPayload().getSubject());
          Twins.assertBothRefuse(() -> usual.parse(forged), () -> parser.parse(forged));
        });
  }

  @Test
  void refusesMacKeysThatAreTooShort() throws Exception {
    Twins.Secret weak = Twins.secret(128);
    assertThrows(JwtException.class, () -> Jwts.builder().signWith(weak.inSoftware()));
    assertThrows(WeakKeyException.class, () -> new HsmJjwtMac(weak.label(), 128));
    assertThrows(KeyException.class, () -> new HsmJjwtMac(weak.label(), 256));

    Twins.Secret secret = Twins.secret(256);
    var mac = new HsmJjwtMac(secret.label(), 256);
    JwtBuilder inSoftware = Jwts.builder().signWith(secret.inSoftware(), Jwts.SIG.HS512);
    assertThrows(JwtException.class, () -> token(inSoftware));
    assertThrows(WeakKeyException.class, () -> mac.builder(Jwts.SIG.HS512));

    JsonWebSignature jws = Jose4jTest.signature("HS512", secret.inSoftware());
    jws.setDoKeyValidation(false);
    String token = jws.getCompactSerialization();
    JwtParser usual = Jwts.parser().verifyWith(secret.inSoftware()).build();
    assertThrows(JwtException.class, () -> usual.parse(token));
    assertThrows(JwtException.class, () -> mac.parser().build().parse(token));
  }

  /** What the limits of HsmJjwtMac say of rotation. */
  @Test
  void takesAMacKeyOfAnyLengthFromAKeyLocator() throws Exception {
    Twins.Secret weak = Twins.secret(128);
    String token = token(Jwts.builder().signWith(weak.inHsm(), Jwts.SIG.HS256));

    JwtParser parser = Jwts.parser().keyLocator(header -> weak.inHsm()).build();

    assertEquals(Tokens.SUBJECT, parser.parseSignedClaims(token).getPayload().getSubject());
  }

  @Test
  void decryptsRsaAlike() throws Exception {
    Envelopes.assertOpensAlike(
        Envelopes.withRsa(),
        (pair, token) -> open(Jwts.parser(), pair.inSoftware(), token),
        (pair, token) -> open(HsmRsaOaep.parser(), pair.inHsm(), token));
  }

  @Test
  void refusesRsa15BeforeTheHsmUnwraps() throws Exception {
    Twins.Pair pair = Twins.pair("known-rsa");
    String token = Envelopes.byNimbus(pair.publicKey(), "RSA1_5", "A256GCM");

    assertThrows(
        UnsupportedJwtException.class, () -> open(HsmRsaOaep.parser(), pair.inHsm(), token));
  }

  @Test
  void refusesKeysThatDoNotFitRsaOaep() throws Exception {
    String token = Envelopes.byNimbus(Tokens.rsaPublicKey(), "RSA-OAEP-256", "A256GCM");
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(1024);
    PrivateKey weak = generator.generateKeyPair().getPrivate();
    Twins.Pair ec = Twins.pair("known-ec");

    Twins.assertBothRefuse(
        () -> open(Jwts.parser(), weak, token), () -> open(HsmRsaOaep.parser(), weak, token));
    Twins.assertBothRefuse(
        () -> open(Jwts.parser(), ec.inSoftware(), token),
        () -> open(HsmRsaOaep.parser(), ec.inHsm(), token));
  }

  @Test
  void decryptsRsaWithAnyProvider() throws Exception {
    Twins.Pair pair = Twins.pair("known-rsa");
    String token =
        Jwts.builder()
            .subject(Tokens.SUBJECT)
            .encryptWith(pair.publicKey(), HsmRsaOaep.RSA_OAEP_256, Jwts.ENC.A256GCM)
            .compact();

    var inHsm = HsmRsaOaep.parser().provider(Application.HSM);
    assertEquals(Tokens.SUBJECT, open(inHsm, pair.inHsm(), token));
    var inSoftware = HsmRsaOaep.parser().provider(Security.getProvider("SunJCE"));
    assertEquals(Tokens.SUBJECT, open(inSoftware, pair.inSoftware(), token));
  }

  @Test
  void showsAnOutage() throws Exception {
    Twins.Pair pair = Twins.pair("known-rsa");
    String token = Envelopes.byNimbus(pair.publicKey(), "RSA-OAEP-256", "A256GCM");

    Failures.assertShowsOutage("decrypt", () -> open(HsmRsaOaep.parser(), pair.inHsm(), token));
  }

  private static String sign(JwtBuilder builder, String algorithm, PrivateKey key) {
    return token(builder.signWith(key, (SignatureAlgorithm) Jwts.SIG.get().forKey(algorithm)));
  }

  private static String token(JwtBuilder builder) {
    return builder.header().type("at+jwt").and().subject(Tokens.SUBJECT).compact();
  }

  private static String open(JwtParserBuilder parser, PrivateKey key, String token)
      throws Exception {
    return JjwtTest.with(parser.decryptWith(key).build()).subjectOf(token);
  }
}
