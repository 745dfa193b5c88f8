import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.factories.DefaultJWSSignerFactory;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.jwk.gen.OctetSequenceKeyGenerator;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.Base64URL;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.Provider;
import java.security.Security;
import java.security.spec.KeySpec;
import java.text.ParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.crypto.SecretKey;
import org.springframework.core.convert.converter.Converter;
import org.springframework.security.oauth2.jose.jws.SignatureAlgorithm;
import org.springframework.security.oauth2.jwt.JwsHeader;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.oauth2.jwt.JwtEncoder;
import org.springframework.security.oauth2.jwt.JwtEncoderParameters;
import org.springframework.security.oauth2.jwt.JwtEncodingException;
import org.springframework.security.oauth2.jwt.NimbusJwtEncoder;

/**
 * Replaces Spring Security's {@code NimbusJwtEncoder}, which cannot name a provider.
 *
 * <p>Spring's encoder still selects the key, makes its checks, and writes the header and the
 * claims. It signs with a random stand-in key, which nobody trusts, and the HSM's signature then
 * replaces that one. So each token costs one more signature in software.
 *
 * <pre>JwtEncoder encoder = new HsmJwtEncoder(jwkSource); // with the JWKs of HsmJwks</pre>
 */
public final class HsmJwtEncoder implements JwtEncoder {
  private static final String PROVIDER = "CloudHSM";

  private static final Map<Curve, ECKey> ecStandIns = new HashMap<>();
  private static RSAKey rsaStandIn;

  private final Provider hsm =
      Objects.requireNonNull(Security.getProvider(PROVIDER), "Register CloudHSM first");
  private final JWKSource<SecurityContext> jwkSource;
  private final JwsHeader defaultHeader;
  private final SecretKey secretKey;
  private volatile Converter<List<JWK>, JWK> jwkSelector;

  /** Replaces {@code new NimbusJwtEncoder(jwkSource)}. The source may also have software keys. */
  public HsmJwtEncoder(JWKSource<SecurityContext> jwkSource) {
    this(jwkSource, JwsHeader.with(SignatureAlgorithm.RS256).build());
  }

  /** Replaces {@code withKeyPair}. The header is for callers that pass none. */
  public HsmJwtEncoder(JWKSource<SecurityContext> jwkSource, JwsHeader defaultHeader) {
    this(jwkSource, defaultHeader, null);
  }

  private HsmJwtEncoder(
      JWKSource<SecurityContext> jwkSource, JwsHeader defaultHeader, SecretKey secretKey) {
    this.jwkSource = Objects.requireNonNull(jwkSource);
    this.defaultHeader = Objects.requireNonNull(defaultHeader);
    this.secretKey = secretKey;
  }

  /**
   * Replaces {@code withSecretKey}. The HSM confirms the key's length, so that Spring can refuse a
   * key that is too short. The header gives the key its algorithm and its ID.
   */
  public static HsmJwtEncoder withSecretKey(String label, int bits, JwsHeader defaultHeader)
      throws GeneralSecurityException, IOException, AddAttributeException, JOSEException {
    var attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, label);
    attributes.put(KeyAttribute.SIZE, bits);
    var keyStore = KeyStoreWithAttributes.getInstance(PROVIDER);
    keyStore.load(null, null);
    if (!(keyStore.getKey((KeySpec) attributes) instanceof SecretKey key)) {
      throw new KeyException("The HSM has no secret key " + label + " of " + bits + " bits");
    }

    JWK standIn =
        new OctetSequenceKeyGenerator(bits)
            .algorithm(JWSAlgorithm.parse(defaultHeader.getAlgorithm().getName()))
            .keyID(defaultHeader.getKeyId())
            .generate();
    return new HsmJwtEncoder(new ImmutableJWKSet<>(new JWKSet(standIn)), defaultHeader, key);
  }

  /** Chooses among several keys that fit a header. Without it, Spring refuses to choose. */
  public void setJwkSelector(Converter<List<JWK>, JWK> jwkSelector) {
    this.jwkSelector = Objects.requireNonNull(jwkSelector);
  }

  @Override
  public Jwt encode(JwtEncoderParameters parameters) {
    JwsHeader header = Objects.requireNonNullElse(parameters.getJwsHeader(), defaultHeader);
    var selection = new Selection();
    var spring = new NimbusJwtEncoder(selection);
    Jwt draft = spring.encode(JwtEncoderParameters.from(header, parameters.getClaims()));
    if (selection.signer == null) {
      return draft; // Spring has signed with a real key in software.
    }

    try {
      JWSObject jws = JWSObject.parse(draft.getTokenValue());
      Base64URL signature = selection.signer.sign(jws.getHeader(), jws.getSigningInput());
      String token = jws.getParsedParts()[0] + "." + jws.getParsedParts()[1] + "." + signature;
      return new Jwt(
          token, draft.getIssuedAt(), draft.getExpiresAt(), draft.getHeaders(), draft.getClaims());
    } catch (JOSEException | ParseException e) {
      throw new JwtEncodingException("Cannot sign the JWT in the HSM", e);
    }
  }

  /** The source for one token. It gives Spring a stand-in, and keeps the real key's signer. */
  private final class Selection implements JWKSource<SecurityContext> {
    private JWSSigner signer;

    @Override
    public List<JWK> get(JWKSelector selector, SecurityContext context) throws KeySourceException {
      List<JWK> keys = jwkSource.get(selector, context);
      if (keys.size() > 1 && jwkSelector != null) {
        keys = List.of(jwkSelector.convert(keys));
      }

      try {
        return keys.size() == 1 ? List.of(select(keys.get(0))) : keys;
      } catch (JOSEException e) {
        throw new KeySourceException(e.getMessage(), e);
      }
    }

    private JWK select(JWK key) throws JOSEException {
      if (secretKey != null) {
        signer = new MACSigner(secretKey);
        signer.getJCAContext().setProvider(hsm);
        return key;
      }
      if (!isInHsm(key)) {
        return key;
      }

      signer = new DefaultJWSSignerFactory().createJWSSigner(key);
      signer.getJCAContext().setProvider(hsm);
      return standInFor(key);
    }
  }

  /** A pair in software has its private number in the member "d". */
  private static boolean isInHsm(JWK key) {
    boolean isPair = key instanceof RSAKey || key instanceof ECKey;
    return isPair && key.isPrivate() && !key.toJSONObject().containsKey("d");
  }

  /** Returns a software key of the same kind, with the identifiers that go into the header. */
  private static synchronized JWK standInFor(JWK key) throws JOSEException {
    String id = key.getKeyID();
    Base64URL thumbprint = key.getX509CertSHA256Thumbprint();

    if (key instanceof ECKey ec) {
      if (!ecStandIns.containsKey(ec.getCurve())) {
        ecStandIns.put(ec.getCurve(), new ECKeyGenerator(ec.getCurve()).generate());
      }
      var builder = new ECKey.Builder(ecStandIns.get(ec.getCurve()));
      return builder.keyID(id).x509CertSHA256Thumbprint(thumbprint).build();
    }

    if (rsaStandIn == null) {
      rsaStandIn = new RSAKeyGenerator(RSAKeyGenerator.MIN_KEY_SIZE_BITS).generate();
    }
    return new RSAKey.Builder(rsaStandIn).keyID(id).x509CertSHA256Thumbprint(thumbprint).build();
  }
}
