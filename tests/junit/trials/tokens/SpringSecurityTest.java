import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPrivateKey;
import org.junit.jupiter.api.Test;
import org.springframework.security.oauth2.jose.jws.MacAlgorithm;
import org.springframework.security.oauth2.jose.jws.SignatureAlgorithm;
import org.springframework.security.oauth2.jwt.JwsHeader;
import org.springframework.security.oauth2.jwt.JwtClaimsSet;
import org.springframework.security.oauth2.jwt.JwtEncoder;
import org.springframework.security.oauth2.jwt.JwtEncoderParameters;
import org.springframework.security.oauth2.jwt.NimbusJwtEncoder;

/**
 * Spring Security, as in the Javadoc of NimbusJwtEncoder. Its Authorization Server gets the bean of
 * https://docs.spring.io/spring-authorization-server/reference/getting-started.html.
 */
class SpringSecurityTest {
  private static final JwtClaimsSet CLAIMS = JwtClaimsSet.builder().subject(Tokens.SUBJECT).build();

  @Test
  void servesTokensAndKeys() throws Exception {
    RSAPrivateKey privateKey = (RSAPrivateKey) Application.privateKey("rsa");
    RSAKey jwk =
        new RSAKey.Builder(Tokens.rsaPublicKey()).privateKey(privateKey).keyID("rsa").build();

    String json = SpringRemedyTest.published(new ImmutableJWKSet<>(new JWKSet(jwk)));
    Tokens.assertPublishes(json, "rsa");
  }

  @Test
  void signsRs256() throws Exception {
    RSAPrivateKey privateKey = (RSAPrivateKey) Application.privateKey("rsa");
    assertSigns("RS256", NimbusJwtEncoder.withKeyPair(Tokens.rsaPublicKey(), privateKey).build());
  }

  @Test
  void signsPs256() throws Exception {
    RSAPrivateKey privateKey = (RSAPrivateKey) Application.privateKey("rsa");
    var builder = NimbusJwtEncoder.withKeyPair(Tokens.rsaPublicKey(), privateKey);
    assertSigns("PS256", builder.algorithm(SignatureAlgorithm.PS256).build());
  }

  @Test
  void signsEs256() throws Exception {
    ECPrivateKey privateKey = (ECPrivateKey) Application.privateKey("ec");
    assertSigns("ES256", NimbusJwtEncoder.withKeyPair(Tokens.ecPublicKey(), privateKey).build());
  }

  @Test
  void signsHs256() throws Exception {
    assertSigns("HS256", NimbusJwtEncoder.withSecretKey(Tokens.hmacKey()).build());
  }

  @Test
  void signsPs256WithHandle() throws Exception {
    assertSigns(SignatureAlgorithm.PS256, "rsa");
  }

  @Test
  void signsEs256WithHandle() throws Exception {
    assertSigns(SignatureAlgorithm.ES256, "ec");
  }

  @Test
  void signsTooLongAToken() throws Exception {
    JwsHeader header = JwsHeader.with(MacAlgorithm.HS256).build();
    JwtEncoder encoder = HsmJwtEncoder.withSecretKey(Twins.secret(256).label(), 256, header);

    var claims = JwtClaimsSet.builder().subject("a".repeat(20_000)).build();
    encoder.encode(JwtEncoderParameters.from(claims));
  }

  /** What HsmJwtEncoder says to do in place of withKeyPair, which only Boot 4 has. */
  @Test
  void signsLikeWithKeyPair() throws Exception {
    Twins.Pair pair = Twins.pair("known-ec");
    var publicKey = (ECPublicKey) pair.publicKey();
    var usual = NimbusJwtEncoder.withKeyPair(publicKey, (ECPrivateKey) pair.inSoftware()).build();

    JWK jwk = HsmJwks.builder(publicKey, pair.inHsm()).keyIDFromThumbprint().build();
    JwsHeader header = JwsHeader.with(SignatureAlgorithm.ES256).type("JWT").build();
    JwtEncoder remedy = new HsmJwtEncoder(new ImmutableJWKSet<>(new JWKSet(jwk)), header);

    var parameters = JwtEncoderParameters.from(CLAIMS);
    String expected = usual.encode(parameters).getTokenValue();
    Twins.assertSameToken(expected, remedy.encode(parameters).getTokenValue(), publicKey);
  }

  private static void assertSigns(String algorithm, JwtEncoder encoder) throws Exception {
    var parameters = JwtEncoderParameters.from(CLAIMS);
    Tokens.assertSigns(algorithm, () -> encoder.encode(parameters).getTokenValue());
  }

  private static void assertSigns(SignatureAlgorithm algorithm, String label) throws Exception {
    JWK jwk = HsmJwks.load(Application.keyStore(), label, Application.PASSWORD);
    JwtEncoder encoder = new NimbusJwtEncoder(new ImmutableJWKSet<>(new JWKSet(jwk)));
    var parameters = JwtEncoderParameters.from(JwsHeader.with(algorithm).build(), CLAIMS);
    Tokens.assertSigns(algorithm.getName(), () -> encoder.encode(parameters).getTokenValue());
  }
}
