import com.auth0.jwt.JWT;
import com.auth0.jwt.algorithms.Algorithm;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.RSAPrivateKey;
import org.junit.jupiter.api.Test;

/** Auth0's java-jwt, as in the README of https://github.com/auth0/java-jwt. It only signs. */
class Auth0Test {

  @Test
  void signsRs256() throws Exception {
    RSAPrivateKey privateKey = (RSAPrivateKey) Application.privateKey("rsa");
    assertSigns(Algorithm.RSA256(Tokens.rsaPublicKey(), privateKey));
  }

  @Test
  void signsPs256() throws Exception {
    RSAPrivateKey privateKey = (RSAPrivateKey) Application.privateKey("rsa");
    assertSigns(Algorithm.RSA256PSS(Tokens.rsaPublicKey(), privateKey));
  }

  @Test
  void signsEs256() throws Exception {
    ECPrivateKey privateKey = (ECPrivateKey) Application.privateKey("ec");
    assertSigns(Algorithm.ECDSA256(Tokens.ecPublicKey(), privateKey));
  }

  @Test
  void signsHs256() throws Exception {
    assertSigns(Algorithm.HMAC256(Tokens.hmacKey().getEncoded()));
  }

  @Test
  void verifiesTooLongAToken() throws Exception {
    String token = JWT.create().withSubject("a".repeat(16_000)).sign(Algorithm.HMAC256("other"));
    JWT.require(HsmHmac.hmac256(Tokens.hmacKey())).build().verify(token);
  }

  private static void assertSigns(Algorithm algorithm) throws Exception {
    Tokens.assertSigns(
        algorithm.getName(), () -> JWT.create().withSubject(Tokens.SUBJECT).sign(algorithm));
  }
}
