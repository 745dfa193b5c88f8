import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.EncryptionMethod;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWEAlgorithm;
import com.nimbusds.jose.JWEDecrypter;
import com.nimbusds.jose.JWEHeader;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.crypto.AESDecrypter;
import com.nimbusds.jose.crypto.DirectDecrypter;
import com.nimbusds.jose.crypto.DirectEncrypter;
import com.nimbusds.jose.crypto.ECDHDecrypter;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSADecrypter;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.EncryptedJWT;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import java.security.interfaces.ECPrivateKey;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

/**
 * Nimbus JOSE + JWT, as in https://connect2id.com/products/nimbus-jose-jwt/examples: the pages
 * pkcs11, jws-with-hmac and jwt-with-rsa-encryption, and the Javadoc of each class.
 */
class NimbusTest {

  @Test
  void signsRs256AndHs256() throws Exception {
    assertSigns(JWSAlgorithm.RS256, new RSASSASigner(Application.privateKey("rsa")));
    assertSigns(JWSAlgorithm.HS256, new MACSigner(Tokens.hmacKey()));
  }

  @Test
  void signsPs256() throws Exception {
    assertSigns(JWSAlgorithm.PS256, new RSASSASigner(Application.privateKey("rsa")));
  }

  @Test
  void signsEs256() throws Exception {
    assertSigns(JWSAlgorithm.ES256, new ECDSASigner((ECPrivateKey) Application.privateKey("ec")));
  }

  @Test
  void loadsJwk() throws Exception {
    JWK jwk = JWK.load(Application.keyStore(), "rsa", Application.PASSWORD);
    Tokens.assertPublishes(new JWKSet(jwk).toString(), "rsa");
  }

  @Test
  void loadsRsaKey() throws Exception {
    RSAKey jwk = RSAKey.load(Application.keyStore(), "rsa", Application.PASSWORD);
    Tokens.assertPublishes(new JWKSet(jwk).toString(), "rsa");
  }

  @Test
  void loadsEcKey() throws Exception {
    ECKey jwk = ECKey.load(Application.keyStore(), "ec", Application.PASSWORD);
    Tokens.assertPublishes(new JWKSet(jwk).toString(), "ec");
  }

  @Test
  void loadsJwkSet() throws Exception {
    JWKSet jwks = JWKSet.load(Application.keyStore(), alias -> Application.PASSWORD);
    Tokens.assertPublishes(jwks.toString(), "rsa", "ec");
  }

  @Test
  void decryptsRsa() throws Exception {
    Tokens.assertDecrypts("RSA-OAEP-256", with(new RSADecrypter(Application.privateKey("rsa"))));
  }

  @Test
  void decryptsRsaWithCbc() throws Exception {
    JWEDecrypter decrypter = new RSADecrypter(Application.privateKey("rsa"));
    Tokens.assertDecrypts("RSA-OAEP-256", EncryptionMethod.A128CBC_HS256, with(decrypter));
  }

  @Test
  void decryptsRsaWithLongKey() throws Exception {
    JWEDecrypter decrypter = new RSADecrypter(Application.privateKey("rsa"));
    Tokens.assertDecrypts("RSA-OAEP-256", EncryptionMethod.A256CBC_HS512, with(decrypter));
  }

  @Test
  void decryptsEcdh() throws Exception {
    JWEDecrypter decrypter = new ECDHDecrypter((ECPrivateKey) Application.privateKey("ec"));
    Tokens.assertDecrypts("ECDH-ES", with(decrypter));
  }

  @Test
  void decryptsDirectly() throws Exception {
    Tokens.assertDecrypts("dir", with(new DirectDecrypter(Tokens.aesKey())));
  }

  @Test
  void encryptsDirectly() throws Exception {
    var encrypter = new DirectEncrypter(Tokens.aesKey());
    Set<Base64URL> ivs = ConcurrentHashMap.newKeySet();

    Load.assertLeavesNoKey(
        i -> {
          EncryptedJWT jwt = encrypt(encrypter, EncryptionMethod.A256GCM, Tokens.SUBJECT);
          assertTrue(ivs.add(jwt.getIV()));
          var software = Jose4jTest.with(new SecretKeySpec(Tokens.SECRET, "AES"));
          assertEquals(Tokens.SUBJECT, software.subjectOf(jwt.serialize()));
        });
    Application.assertHsmDid("encrypt", "aes");
  }

  @Test
  void encryptsDirectlyWithTheWrongLength() throws Exception {
    var inSoftware = new DirectEncrypter(Tokens.SECRET);
    assertThrows(JOSEException.class, () -> encrypt(inSoftware, EncryptionMethod.A128GCM, "a"));

    SecretKey key = Tokens.aesKey();
    String token = encrypt(new DirectEncrypter(key), EncryptionMethod.A128GCM, "a").serialize();
    assertEquals("a", with(new DirectDecrypter(key)).subjectOf(token));
  }

  @Test
  void encryptsTooMuchDirectly() throws Exception {
    encrypt(new DirectEncrypter(Tokens.aesKey()), EncryptionMethod.A256GCM, "a".repeat(17_000));
  }

  @Test
  void encryptsDirectlyWithCbc() throws Exception {
    encrypt(new DirectEncrypter(Tokens.aesKey()), EncryptionMethod.A128CBC_HS256, "a");
  }

  @Test
  void decryptsKeyWrap() throws Exception {
    Tokens.assertDecrypts("A256KW", with(new AESDecrypter(Tokens.aesKey())));
  }

  private static EncryptedJWT encrypt(
      DirectEncrypter encrypter, EncryptionMethod method, String subject) throws JOSEException {
    var claims = new JWTClaimsSet.Builder().subject(subject).build();
    var jwt = new EncryptedJWT(new JWEHeader(JWEAlgorithm.DIR, method), claims);
    jwt.encrypt(encrypter);
    return jwt;
  }

  private static void assertSigns(JWSAlgorithm algorithm, JWSSigner signer) throws Exception {
    JWTClaimsSet claims = new JWTClaimsSet.Builder().subject(Tokens.SUBJECT).build();
    Tokens.assertSigns(
        algorithm.getName(),
        () -> {
          SignedJWT jwt = new SignedJWT(new JWSHeader(algorithm), claims);
          jwt.sign(signer);
          return jwt.serialize();
        });
  }

  static Tokens.Decryption with(JWEDecrypter decrypter) {
    return token -> {
      EncryptedJWT jwt = EncryptedJWT.parse(token);
      jwt.decrypt(decrypter);
      return jwt.getJWTClaimsSet().getSubject();
    };
  }
}
