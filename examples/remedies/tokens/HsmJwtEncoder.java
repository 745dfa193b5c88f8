import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.factories.DefaultJWSSignerFactory;
import com.nimbusds.jose.jwk.AsymmetricJWK;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.Provider;
import java.security.Security;
import java.security.spec.KeySpec;
import java.text.ParseException;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.SecretKey;
import org.springframework.core.convert.converter.Converter;
import org.springframework.security.oauth2.jose.jws.SignatureAlgorithm;
import org.springframework.security.oauth2.jwt.JwsHeader;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.oauth2.jwt.JwtClaimsSet;
import org.springframework.security.oauth2.jwt.JwtEncoder;
import org.springframework.security.oauth2.jwt.JwtEncoderParameters;
import org.springframework.security.oauth2.jwt.JwtEncodingException;
import org.springframework.util.StringUtils;

/**
 * Replaces Spring Security's {@code NimbusJwtEncoder}, as your {@code JwtEncoder} bean or in the
 * Authorization Server's {@code JwtGenerator}. It selects the same key, and writes the same header
 * and claims. So a type such as {@code at+jwt}, the key's ID and the rotation of keys work as
 * before, also from a key in software to one in the HSM.
 *
 * <pre>{@code
 * JwtEncoder withPairs = new HsmJwtEncoder(jwkSource);
 *
 * JwsHeader header = JwsHeader.with(MacAlgorithm.HS256).keyId("2027-01").build();
 * JwtEncoder withSecret = HsmJwtEncoder.withSecretKey("tokens", 256, header);
 * }</pre>
 *
 * <p><b>Symptom:</b> PS256 fails with {@code Failed to sign the JWT}, and ES256 may fail with AWS.
 * For HS256, {@code withSecretKey} throws a {@code NullPointerException}: {@code "key" is null}.
 *
 * <p><b>Reason:</b> Spring's encoder is final, names no provider, and copies a secret key. For
 * RSA-PSS, the JDK chooses its own provider before it sees the key. For ECDSA, it may give the
 * HSM's key to its own provider too.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The JWK of a pair must only refer to the HSM's key, and Nimbus's builders copy it. The
 *       remedy {@code HsmJwks} makes such JWKs. For RS256, they are enough without this encoder.
 *   <li>With a secret key, an encoder has one key, and a token has at most about 16 KB.
 *   <li>It only signs. {@code NimbusJwtDecoder.withSecretKey} takes the HSM's key, but cannot check
 *       its length.
 * </ul>
 */
public final class HsmJwtEncoder implements JwtEncoder {
  private static final String PROVIDER = "CloudHSM";

  /** The identifiers go into the header. Each of them may be null. */
  private record SigningKey(JWSSigner signer, String id, Base64URL thumbprint) {}

  private final JwsHeader defaultHeader;

  // An encoder has one of these two.
  private final JWKSource<SecurityContext> jwkSource;
  private final SigningKey secretKey;

  /** A new signer reads the key's length, which is a request to the cluster. */
  private final Map<JWK, JWSSigner> signers = new ConcurrentHashMap<>();

  private volatile Converter<List<JWK>, JWK> jwkSelector;

  /** Replaces {@code new NimbusJwtEncoder(jwkSource)}. The source may also have software keys. */
  public HsmJwtEncoder(JWKSource<SecurityContext> jwkSource) {
    this(jwkSource, JwsHeader.with(SignatureAlgorithm.RS256).build());
  }

  /**
   * Replaces {@code withKeyPair}. The header is for callers that pass none. For the same tokens,
   * give it the algorithm and the type {@code JWT}, and give the JWK {@code keyIDFromThumbprint}.
   */
  public HsmJwtEncoder(JWKSource<SecurityContext> jwkSource, JwsHeader defaultHeader) {
    this(Objects.requireNonNull(jwkSource), null, defaultHeader);
  }

  private HsmJwtEncoder(
      JWKSource<SecurityContext> jwkSource, SigningKey secretKey, JwsHeader defaultHeader) {
    this.jwkSource = jwkSource;
    this.secretKey = secretKey;
    this.defaultHeader = Objects.requireNonNull(defaultHeader);
  }

  /**
   * Replaces {@code withSecretKey}. It finds the key by its label and its length, so that the HSM
   * confirms the length. The header gives the key its algorithm, and the ID that Spring would
   * compute from the key's bytes.
   */
  public static HsmJwtEncoder withSecretKey(String label, int bits, JwsHeader defaultHeader)
      throws GeneralSecurityException, IOException, AddAttributeException, JOSEException {
    JWSAlgorithm algorithm = JWSAlgorithm.parse(defaultHeader.getAlgorithm().getName());
    if (bits < MACSigner.getMinRequiredSecretLength(algorithm)) {
      throw new IllegalArgumentException("The key is too short for " + algorithm);
    }

    var attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, label);
    attributes.put(KeyAttribute.SIZE, bits);
    var keyStore = KeyStoreWithAttributes.getInstance(PROVIDER);
    keyStore.load(null, null);
    if (!(keyStore.getKey((KeySpec) attributes) instanceof SecretKey key)) {
      throw new KeyException("The HSM has no secret key " + label + " of " + bits + " bits");
    }

    JWSSigner signer = new MACSigner(key);
    signer.getJCAContext().setProvider(hsm());
    var secretKey = new SigningKey(signer, defaultHeader.getKeyId(), null);
    return new HsmJwtEncoder(null, secretKey, defaultHeader);
  }

  /** Chooses among several keys that fit a header. Without it, such a header is refused. */
  public void setJwkSelector(Converter<List<JWK>, JWK> jwkSelector) {
    this.jwkSelector = Objects.requireNonNull(jwkSelector);
  }

  @Override
  public Jwt encode(JwtEncoderParameters parameters) {
    JwsHeader header = Objects.requireNonNullElse(parameters.getJwsHeader(), defaultHeader);
    JwtClaimsSet claims = parameters.getClaims();
    String token;
    try {
      SigningKey key = secretKey != null ? secretKeyFor(header) : jwkFor(header);
      header = withIdentifiers(header, key);
      var jwt = new SignedJWT(toNimbus(header), toNimbus(claims));
      jwt.sign(key.signer());
      token = jwt.serialize();
    } catch (JOSEException | ParseException | RuntimeException e) {
      throw new JwtEncodingException("Cannot encode the JWT: " + e.getMessage(), e);
    }
    return new Jwt(
        token, claims.getIssuedAt(), claims.getExpiresAt(), header.getHeaders(),
        claims.getClaims());
  }

  private SigningKey secretKeyFor(JwsHeader header) throws JOSEException {
    if (!header.getAlgorithm().getName().equals(defaultHeader.getAlgorithm().getName())) {
      throw new JOSEException("The key has another algorithm");
    }
    if (header.getKeyId() != null && !header.getKeyId().equals(secretKey.id())) {
      throw new JOSEException("The key has another ID");
    }
    return secretKey;
  }

  private SigningKey jwkFor(JwsHeader header) throws JOSEException, ParseException {
    var selector = new JWKSelector(JWKMatcher.forJWSHeader(toNimbus(header)));
    List<JWK> keys = jwkSource.get(selector, null);
    if (keys.isEmpty() || (keys.size() > 1 && jwkSelector == null)) {
      throw new JOSEException(keys.size() + " keys fit the header");
    }

    JWK key = keys.size() == 1 ? keys.get(0) : jwkSelector.convert(keys);
    return new SigningKey(signerFor(key), key.getKeyID(), key.getX509CertSHA256Thumbprint());
  }

  private JWSSigner signerFor(JWK key) throws JOSEException {
    JWSSigner signer = signers.get(key);
    if (signer == null) {
      signer = new DefaultJWSSignerFactory().createJWSSigner(key);
      // A pair in software has its private number in the member "d".
      if (key instanceof AsymmetricJWK && !key.toJSONObject().containsKey("d")) {
        signer.getJCAContext().setProvider(hsm());
      }
      signers.put(key, signer);
    }
    return signer;
  }

  private static JwsHeader withIdentifiers(JwsHeader header, SigningKey key) {
    JwsHeader.Builder builder = JwsHeader.from(header);
    if (header.getKeyId() == null && StringUtils.hasText(key.id())) {
      builder.keyId(key.id());
    }
    if (header.getX509SHA256Thumbprint() == null && key.thumbprint() != null) {
      builder.x509SHA256Thumbprint(key.thumbprint().toString());
    }
    return builder.build();
  }

  private static JWSHeader toNimbus(JwsHeader header) throws ParseException {
    Map<String, Object> json = new HashMap<>(header.getHeaders());
    json.put("alg", header.getAlgorithm().getName());
    json.computeIfPresent("jku", (name, url) -> url.toString());
    json.computeIfPresent("x5u", (name, url) -> url.toString());
    json.computeIfPresent("crit", (name, names) -> List.copyOf(header.getCritical()));
    json.remove("b64"); // A JWT's claims are always encoded.
    return JWSHeader.parse(json);
  }

  /** Nimbus leaves out the claims that are null. */
  private static JWTClaimsSet toNimbus(JwtClaimsSet claims) {
    var builder = new JWTClaimsSet.Builder();
    claims.getClaims().forEach(builder::claim);
    return builder
        .issuer(Objects.toString(claims.getClaims().get("iss"), null))
        .subject(textOrNull(claims.getSubject()))
        .audience(claims.getAudience())
        .issueTime(dateOrNull(claims.getIssuedAt()))
        .notBeforeTime(dateOrNull(claims.getNotBefore()))
        .expirationTime(dateOrNull(claims.getExpiresAt()))
        .jwtID(textOrNull(claims.getId()))
        .build();
  }

  private static String textOrNull(String text) {
    return StringUtils.hasText(text) ? text : null;
  }

  private static Date dateOrNull(Instant instant) {
    return instant == null ? null : Date.from(instant);
  }

  private static Provider hsm() {
    return Objects.requireNonNull(Security.getProvider(PROVIDER), "Register CloudHSM first");
  }
}
