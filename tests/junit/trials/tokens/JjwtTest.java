import com.nimbusds.jose.EncryptionMethod;
import io.jsonwebtoken.JwtBuilder;
import io.jsonwebtoken.JwtParser;
import io.jsonwebtoken.Jwts;
import io.jsonwebtoken.jackson.io.JacksonSerializer;
import io.jsonwebtoken.security.JwkSet;
import io.jsonwebtoken.security.Jwks;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** jjwt, as in the README of https://github.com/jwtk/jjwt. */
class JjwtTest {

  @Test
  void signsRs256() throws Exception {
    assertSigns("RS256", Jwts.builder().signWith(Application.privateKey("rsa")));
  }

  @Test
  void signsHs256() throws Exception {
    assertSigns("HS256", Jwts.builder().signWith(Tokens.hmacKey()));
  }

  @Test
  void signsPs256() throws Exception {
    assertSigns("PS256", Jwts.builder().signWith(Application.privateKey("rsa"), Jwts.SIG.PS256));
  }

  @Test
  void signsEs256() throws Exception {
    assertSigns("ES256", Jwts.builder().signWith(Application.privateKey("ec"), Jwts.SIG.ES256));
  }

  @Test
  void publishesKeys() throws Exception {
    JwkSet jwks =
        Jwks.set()
            .add(Jwks.builder().key(Tokens.rsaPublicKey()).id("rsa").build())
            .add(Jwks.builder().key(Tokens.ecPublicKey()).id("ec").build())
            .build();

    var json = new ByteArrayOutputStream();
    new JacksonSerializer<JwkSet>().serialize(jwks, json);
    Tokens.assertPublishes(json.toString(StandardCharsets.UTF_8), "rsa", "ec");
  }

  @Test
  void decryptsRsa() throws Exception {
    JwtParser parser = Jwts.parser().decryptWith(Application.privateKey("rsa")).build();
    Tokens.assertDecrypts("RSA-OAEP-256", with(parser));
  }

  @Test
  void decryptsRsaWithLongKey() throws Exception {
    JwtParser parser = Jwts.parser().decryptWith(Application.privateKey("rsa")).build();
    Tokens.assertDecrypts("RSA-OAEP-256", EncryptionMethod.A256CBC_HS512, with(parser));
  }

  @Test
  void decryptsEcdh() throws Exception {
    JwtParser parser = Jwts.parser().decryptWith(Application.privateKey("ec")).build();
    Tokens.assertDecrypts("ECDH-ES", with(parser));
  }

  @Test
  void decryptsDirectly() throws Exception {
    Tokens.assertDecrypts("dir", with(Jwts.parser().decryptWith(Tokens.aesKey()).build()));
  }

  @Test
  void decryptsKeyWrap() throws Exception {
    Tokens.assertDecrypts("A256KW", with(Jwts.parser().decryptWith(Tokens.aesKey()).build()));
  }

  private static void assertSigns(String algorithm, JwtBuilder builder) throws Exception {
    Tokens.assertSigns(algorithm, builder.subject(Tokens.SUBJECT)::compact);
  }

  static Tokens.Decryption with(JwtParser parser) {
    return token -> parser.parseEncryptedClaims(token).getPayload().getSubject();
  }
}
