import com.nimbusds.jose.EncryptionMethod;
import java.security.Key;
import org.jose4j.jwe.JsonWebEncryption;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.junit.jupiter.api.Test;

/** jose4j, as in the JWS and JWE examples of https://bitbucket.org/b_c/jose4j/wiki. */
class Jose4jTest {

  @Test
  void signsRs256AndHs256() throws Exception {
    assertSigns(signature("RS256", Application.privateKey("rsa")));
    assertSigns(signature("HS256", Tokens.hmacKey()));
  }

  @Test
  void signsPs256() throws Exception {
    assertSigns(signature("PS256", Application.privateKey("rsa")));
  }

  @Test
  void signsEs256() throws Exception {
    assertSigns(signature("ES256", Application.privateKey("ec")));
  }

  @Test
  void publishesKeys() throws Exception {
    JsonWebKey rsa = JsonWebKey.Factory.newJwk(Tokens.rsaPublicKey());
    rsa.setKeyId("rsa");
    JsonWebKey ec = JsonWebKey.Factory.newJwk(Tokens.ecPublicKey());
    ec.setKeyId("ec");

    Tokens.assertPublishes(new JsonWebKeySet(rsa, ec).toJson(), "rsa", "ec");
  }

  @Test
  void decryptsRsa() throws Exception {
    Tokens.assertDecrypts("RSA-OAEP-256", with(Application.privateKey("rsa")));
  }

  @Test
  void decryptsRsaWithLongKey() throws Exception {
    var decryption = with(Application.privateKey("rsa"));
    Tokens.assertDecrypts("RSA-OAEP-256", EncryptionMethod.A256CBC_HS512, decryption);
  }

  @Test
  void decryptsEcdh() throws Exception {
    Tokens.assertDecrypts("ECDH-ES", with(Application.privateKey("ec")));
  }

  @Test
  void decryptsDirectly() throws Exception {
    Tokens.assertDecrypts("dir", with(Tokens.aesKey()));
  }

  @Test
  void decryptsKeyWrap() throws Exception {
    Tokens.assertDecrypts("A256KW", with(Tokens.aesKey()));
  }

  static JsonWebSignature signature(String algorithm, Key key) {
    JwtClaims claims = new JwtClaims();
    claims.setSubject(Tokens.SUBJECT);

    JsonWebSignature jws = new JsonWebSignature();
    jws.setPayload(claims.toJson());
    jws.setAlgorithmHeaderValue(algorithm);
    jws.setKey(key);
    return jws;
  }

  private static void assertSigns(JsonWebSignature jws) throws Exception {
    Tokens.assertSigns(jws.getAlgorithmHeaderValue(), jws::getCompactSerialization);
  }

  static JsonWebEncryption encryption(String token, Key key) throws Exception {
    JsonWebEncryption jwe = new JsonWebEncryption();
    jwe.setCompactSerialization(token);
    jwe.setKey(key);
    return jwe;
  }

  static Tokens.Decryption with(Key key) {
    return token -> JwtClaims.parse(encryption(token, key).getPayload()).getSubject();
  }
}
