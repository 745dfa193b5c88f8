import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.KeyUse;
import com.nimbusds.jose.jwk.OctetSequenceKey;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.proc.SecurityContext;
import java.net.URI;
import java.security.KeyException;
import java.security.Security;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockFilterChain;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.oauth2.core.AuthorizationGrantType;
import org.springframework.security.oauth2.jose.jws.MacAlgorithm;
import org.springframework.security.oauth2.jose.jws.SignatureAlgorithm;
import org.springframework.security.oauth2.jwt.JwsHeader;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.oauth2.jwt.JwtClaimsSet;
import org.springframework.security.oauth2.jwt.JwtEncoder;
import org.springframework.security.oauth2.jwt.JwtEncoderParameters;
import org.springframework.security.oauth2.jwt.JwtEncodingException;
import org.springframework.security.oauth2.jwt.NimbusJwtDecoder;
import org.springframework.security.oauth2.jwt.NimbusJwtEncoder;
import org.springframework.security.oauth2.server.authorization.OAuth2TokenType;
import org.springframework.security.oauth2.server.authorization.client.RegisteredClient;
import org.springframework.security.oauth2.server.authorization.context.AuthorizationServerContext;
import org.springframework.security.oauth2.server.authorization.settings.AuthorizationServerSettings;
import org.springframework.security.oauth2.server.authorization.token.DefaultOAuth2TokenContext;
import org.springframework.security.oauth2.server.authorization.token.JwtGenerator;
import org.springframework.security.oauth2.server.authorization.web.NimbusJwkSetEndpointFilter;

/**
 * HsmJwks and HsmJwtEncoder, against Nimbus and Spring with the same keys in software. It runs with
 * the oldest and the newest Boot, so it calls only what both have.
 */
class SpringRemedyTest {
  private static final List<String> LABELS =
      List.of("known-rsa", "known-ec", "known-ec384", "known-ec521");
  private static final Map<String, JWK> IN_SOFTWARE = new HashMap<>();

  @Test
  void loadsAlike() throws Exception {
    for (String label : LABELS) {
      JWK jwk = inHsm(label);

      assertTrue(jwk.isPrivate());
      assertEquals(inSoftware(label).toPublicJWK().toJSONObject(), jwk.toJSONObject());
    }
    assertNull(inHsm("unknown"));
  }

  @Test
  void buildsOnlyFromTwoHalvesOfOneType() throws Exception {
    Twins.Pair rsa = Twins.pair("known-rsa");
    Twins.Pair ec = Twins.pair("known-ec521");
    var rsaPublicKey = (RSAPublicKey) rsa.publicKey();
    var ecPublicKey = (ECPublicKey) ec.publicKey();

    JWK jwk = HsmJwks.builder(ecPublicKey, ec.inHsm()).build();
    assertEquals(inSoftware("known-ec521").computeThumbprint(), jwk.computeThumbprint());
    assertEquals(ec.inHsm(), jwk.toECKey().toPrivateKey());
    assertThrows(IllegalArgumentException.class, () -> HsmJwks.builder(rsaPublicKey, ec.inHsm()));
    assertThrows(IllegalArgumentException.class, () -> HsmJwks.builder(ecPublicKey, rsa.inHsm()));
  }

  @Test
  void encodesAlike() throws Exception {
    List<JWK> software = new ArrayList<>();
    List<JWK> hsm = new ArrayList<>();
    for (String label : LABELS) {
      software.add(inSoftware(label));
      hsm.add(inHsm(label));
    }
    JwtEncoder usual = new NimbusJwtEncoder(new ImmutableJWKSet<>(new JWKSet(software)));
    JwtEncoder remedy = new HsmJwtEncoder(new ImmutableJWKSet<>(new JWKSet(hsm)));

    Twins.assertSignsAlike(
        Twins.signings("RS256", "RS512"),
        (algorithm, pair) -> token(usual, header(algorithm).keyId(pair.label())),
        (algorithm, pair) -> token(remedy, header(algorithm).keyId(pair.label())));
  }

  @Test
  void addsTheKeysIdentifiersToTheDefaultHeader() throws Exception {
    var parameters = JwtEncoderParameters.from(claims());

    Jwt expected = new NimbusJwtEncoder(source(inSoftware("known-rsa"))).encode(parameters);
    Jwt jwt = new HsmJwtEncoder(source(inHsm("known-rsa"))).encode(parameters);

    assertEquals(expected.getTokenValue(), jwt.getTokenValue());
    assertEquals(expected.getHeaders(), jwt.getHeaders());
    assertEquals(expected.getClaims(), jwt.getClaims());
    assertEquals(expected.getExpiresAt(), jwt.getExpiresAt());
    assertTrue(jwt.getHeaders().keySet().containsAll(List.of("kid", "x5t#S256")));
  }

  @Test
  void writesEachKindOfHeaderAndClaimAlike() throws Exception {
    JWK jwk = inSoftware("known-rsa");
    JwsHeader header =
        header("RS256")
            .jwk(jwk.toPublicJWK().toJSONObject())
            .x509Url("https://login.example.com/chain")
            .x509CertificateChain(List.of(jwk.getX509CertChain().get(0).toString()))
            .header("x5t", "AAAA")
            .x509SHA256Thumbprint(jwk.getX509CertSHA256Thumbprint().toString())
            .contentType("example")
            .criticalHeader("region", List.of("eu"))
            .header("b64", false)
            .build();
    var full =
        JwtClaimsSet.from(claims())
            .audience(List.of("shop", "bank"))
            .notBefore(Instant.parse("2020-01-01T00:00:00.9Z"))
            .id("one")
            .claim("auth_time", new Date(1_600_000_000_000L))
            .claim("scope", List.of("read", "write"));
    var empty = JwtClaimsSet.builder().subject("").audience(List.of()).id(" ").claim("name", "");
    var loose = JwtClaimsSet.builder().claim("sub", 7).claim("aud", "shop").claim("nbf", 1000L);

    for (JwtClaimsSet.Builder claims : List.of(full, empty, loose)) {
      var parameters = JwtEncoderParameters.from(header, claims.build());
      Jwt expected = new NimbusJwtEncoder(source(jwk)).encode(parameters);
      Jwt jwt = new HsmJwtEncoder(source(inHsm("known-rsa"))).encode(parameters);

      assertEquals(expected.getHeaders(), jwt.getHeaders());
      assertEquals(contentOf(expected), contentOf(jwt));
      assertSignedBy(jwk, jwt.getTokenValue());
    }
  }

  /** There, each key that the encoder made or built for itself would land in the HSM. */
  @Test
  void leavesNoKeyIfCloudHsmIsTheFirstProvider() throws Exception {
    JwtEncoder encoder = new HsmJwtEncoder(source(inHsm("known-rsa"), inHsm("known-ec")));

    Security.removeProvider(Application.HSM.getName());
    Security.insertProviderAt(Application.HSM, 1);
    try {
      Load.assertLeavesNoKey(i -> token(encoder, header(i % 2 == 0 ? "PS256" : "ES256")));
    } finally {
      Security.removeProvider(Application.HSM.getName());
      Security.addProvider(Application.HSM);
    }
  }

  @Test
  void refusesAlike() throws Exception {
    assertBothRefuse(header("ES256"), inSoftware("known-rsa"), inHsm("known-rsa"));
    assertBothRefuse(header("ES256"), inSoftware("known-ec384"), inHsm("known-ec384"));
    assertBothRefuse(header("RS256").keyId("other"), inSoftware("known-rsa"), inHsm("known-rsa"));
    assertBothRefuse(
        header("RS256").x509SHA256Thumbprint("AAAA"), inSoftware("known-rsa"), inHsm("known-rsa"));
    assertBothRefuse(
        header("RS256"), inSoftware("known-rsa").toPublicJWK(), inHsm("known-rsa").toPublicJWK());
    assertBothRefuse(
        header("RS256"), forEncryption(inSoftware("known-rsa")), forEncryption(inHsm("known-rsa")));
  }

  @Test
  void followsARotationFromSoftwareIntoTheHsm() throws Exception {
    JWK old = inSoftware("known-rsa");
    JWK next = inHsm("rsa");
    var keys = new AtomicReference<>(new JWKSet(old));
    var encoder = new HsmJwtEncoder((selector, context) -> selector.select(keys.get()));
    assertSignedBy(old, token(encoder, header("PS256")));

    keys.set(new JWKSet(List.of(old, next)));
    Twins.assertBothRefuse(
        () -> token(new NimbusJwtEncoder(source(old, next)), header("PS256")),
        () -> token(encoder, header("PS256")));

    encoder.setJwkSelector(candidates -> candidates.get(1));
    assertSignedBy(next, token(encoder, header("PS256")));
    assertSignedBy(old, token(encoder, header("PS256").keyId("known-rsa")));
  }

  @Test
  void macsAlike() throws Exception {
    Twins.Secret secret = Twins.secret(512);
    List<Runnable> comparisons = new ArrayList<>();
    for (MacAlgorithm algorithm : MacAlgorithm.values()) {
      JwsHeader header = JwsHeader.with(algorithm).type("JWT").keyId("mac").build();
      var jwk = new OctetSequenceKey.Builder(secret.inSoftware()).keyID("mac");
      JWK inSoftware = jwk.algorithm(JWSAlgorithm.parse(algorithm.getName())).build();
      JwtEncoder usual = new NimbusJwtEncoder(source(inSoftware));
      JwtEncoder remedy = HsmJwtEncoder.withSecretKey(secret.label(), 512, header);

      String expected = token(usual, JwsHeader.from(header));
      var parameters = JwtEncoderParameters.from(claims());
      comparisons.add(() -> assertEquals(expected, remedy.encode(parameters).getTokenValue()));

      var decoder = NimbusJwtDecoder.withSecretKey(secret.inHsm()).macAlgorithm(algorithm).build();
      assertEquals("alice", decoder.decode(expected).getSubject());
    }
    Load.assertLeavesNoKey(i -> comparisons.get(i % comparisons.size()).run());
  }

  @Test
  void refusesAMacKeyThatIsTooShort() throws Exception {
    Twins.Secret secret = Twins.secret(256);
    JwsHeader header = JwsHeader.with(MacAlgorithm.HS512).build();
    JWK inSoftware = new OctetSequenceKey.Builder(secret.inSoftware()).build();
    JwtEncoder usual = new NimbusJwtEncoder(source(inSoftware));
    String label = secret.label();

    assertThrows(JwtEncodingException.class, () -> token(usual, JwsHeader.from(header)));
    assertThrows(
        IllegalArgumentException.class, () -> HsmJwtEncoder.withSecretKey(label, 256, header));
    assertThrows(KeyException.class, () -> HsmJwtEncoder.withSecretKey(label, 512, header));
  }

  @Test
  void refusesAHeaderThatDoesNotFitTheMacKey() throws Exception {
    Twins.Secret secret = Twins.secret(256);
    var jwk = new OctetSequenceKey.Builder(secret.inSoftware()).algorithm(JWSAlgorithm.HS256);
    JwtEncoder usual = new NimbusJwtEncoder(source(jwk.keyID("mac").build()));
    JwsHeader header = JwsHeader.with(MacAlgorithm.HS256).keyId("mac").build();
    JwtEncoder remedy = HsmJwtEncoder.withSecretKey(secret.label(), 256, header);

    JwsHeader.Builder withoutId = JwsHeader.with(MacAlgorithm.HS256);
    assertEquals(token(usual, withoutId), token(remedy, withoutId));
    JwsHeader.Builder otherId = JwsHeader.from(header).keyId("other");
    for (var other : List.of(otherId, JwsHeader.with(MacAlgorithm.HS512), header("RS256"))) {
      Twins.assertBothRefuse(() -> token(usual, other), () -> token(remedy, other));
    }
  }

  /** Drives the two classes that the Authorization Server builds from its beans. */
  @Test
  void servesTokensAndKeys() throws Exception {
    Twins.Pair pair = Twins.pair("known-rsa");
    var publicKey = (RSAPublicKey) pair.publicKey();
    JWK jwk = HsmJwks.builder(publicKey, pair.inHsm()).keyID("one").build();
    JWK usual = new RSAKey.Builder(publicKey).privateKey(pair.inSoftware()).keyID("one").build();

    assertEquals(published(source(usual)), published(source(jwk)));
    assertEquals(jwk.toPublicJWK(), JWKSet.parse(published(source(jwk))).getKeyByKeyId("one"));

    var generator = new JwtGenerator(new NimbusJwtEncoder(source(jwk)));
    Load.assertLeavesNoKey(i -> assertSignedBy(jwk, accessToken(generator)));
  }

  @Test
  void keepsTheHeaderOfTheServersCustomizer() throws Exception {
    JWK jwk = inHsm("known-rsa");
    var generator = new JwtGenerator(new HsmJwtEncoder(source(jwk)));
    generator.setJwtCustomizer(
        context -> context.getJwsHeader().algorithm(SignatureAlgorithm.PS256).type("at+jwt"));

    String token = accessToken(generator);

    assertSignedBy(jwk, token);
    assertEquals(JWSAlgorithm.PS256, JWSObject.parse(token).getHeader().getAlgorithm());
    assertEquals("at+jwt", JWSObject.parse(token).getHeader().getType().getType());
  }

  private static JWK inSoftware(String label) throws Exception {
    if (!IN_SOFTWARE.containsKey(label)) {
      IN_SOFTWARE.put(label, JWK.load(Application.inSoftware(label), label, Application.PASSWORD));
    }
    return IN_SOFTWARE.get(label);
  }

  private static JWK inHsm(String label) throws Exception {
    return HsmJwks.load(Application.keyStore(), label, Application.PASSWORD);
  }

  private static JWK forEncryption(JWK jwk) {
    return new RSAKey.Builder(jwk.toRSAKey()).keyUse(KeyUse.ENCRYPTION).build();
  }

  private static JWKSource<SecurityContext> source(JWK... keys) {
    return new ImmutableJWKSet<>(new JWKSet(List.of(keys)));
  }

  private static JwsHeader.Builder header(String algorithm) {
    return JwsHeader.with(SignatureAlgorithm.from(algorithm))
        .type("at+jwt")
        .jwkSetUrl("https://login.example.com/jwks")
        .header("tenant", "shop");
  }

  private static JwtClaimsSet claims() throws Exception {
    return JwtClaimsSet.builder()
        .claim("iss", URI.create("https://login.example.com").toURL())
        .subject("alice")
        .audience(List.of("shop"))
        .issuedAt(Instant.parse("2020-01-01T00:00:00Z"))
        .expiresAt(Instant.parse("2100-01-01T00:00:00Z"))
        .claim("address", Map.of("city", "Zürich"))
        .build();
  }

  private static String token(JwtEncoder encoder, JwsHeader.Builder header) throws Exception {
    return encoder.encode(JwtEncoderParameters.from(header.build(), claims())).getTokenValue();
  }

  private static List<Map<String, Object>> contentOf(Jwt jwt) throws Exception {
    JWSObject jws = JWSObject.parse(jwt.getTokenValue());
    return List.of(jws.getHeader().toJSONObject(), jws.getPayload().toJSONObject());
  }

  private static void assertBothRefuse(JwsHeader.Builder header, JWK inSoftware, JWK inHsm) {
    Twins.assertBothRefuse(
        () -> token(new NimbusJwtEncoder(source(inSoftware)), header),
        () -> token(new HsmJwtEncoder(source(inHsm)), header));
  }

  private static void assertSignedBy(JWK jwk, String token) throws Exception {
    JWSObject jws = JWSObject.parse(token);
    var verifier = new RSASSAVerifier(jwk.toRSAKey().toRSAPublicKey(), Set.of("region"));

    assertEquals(jwk.getKeyID(), jws.getHeader().getKeyID());
    assertTrue(jws.verify(verifier));
  }

  static String published(JWKSource<SecurityContext> keys) throws Exception {
    var request = new MockHttpServletRequest("GET", "/oauth2/jwks");
    request.setServletPath("/oauth2/jwks");
    var response = new MockHttpServletResponse();
    new NimbusJwkSetEndpointFilter(keys).doFilter(request, response, new MockFilterChain());
    return response.getContentAsString();
  }

  private static String accessToken(JwtGenerator generator) {
    RegisteredClient client =
        RegisteredClient.withId("shop")
            .clientId("shop")
            .authorizationGrantType(AuthorizationGrantType.CLIENT_CREDENTIALS)
            .build();

    var request =
        DefaultOAuth2TokenContext.builder()
            .authorizationServerContext(new Server())
            .registeredClient(client)
            .principal(new TestingAuthenticationToken("alice", "unused"))
            .authorizationGrantType(AuthorizationGrantType.CLIENT_CREDENTIALS)
            .tokenType(OAuth2TokenType.ACCESS_TOKEN);
    return generator.generate(request.build()).getTokenValue();
  }

  private static final class Server implements AuthorizationServerContext {
    @Override
    public String getIssuer() {
      return "https://login.example.com";
    }

    @Override
    public AuthorizationServerSettings getAuthorizationServerSettings() {
      return AuthorizationServerSettings.builder().build();
    }
  }
}
