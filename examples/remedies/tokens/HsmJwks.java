import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.RSAKey;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;

/**
 * Replaces Nimbus's ways to load or build the JWK of a key pair. Its JWK only refers to the private
 * key in the HSM. It can sign, and it publishes what Nimbus would, with the certificate and its
 * thumbprint.
 *
 * <pre>{@code
 * JWK jwk = HsmJwks.builder(publicKey, privateKey).keyID("2027-01").build();
 * JWKSource<SecurityContext> jwkSource = new ImmutableJWKSet<>(new JWKSet(jwk));
 * }</pre>
 *
 * <p><b>Symptom:</b> {@code JWK.load}, {@code JWKSet.load}, {@code RSAKey.load}, {@code ECKey.load}
 * and the builders' {@code privateKey} throw a {@code NullPointerException}:
 * {@code "bigInt" is null}. So do Spring Security's {@code NimbusJwtEncoder.withKeyPair}, and the
 * {@code JWKSource} bean of the Authorization Server's guide.
 *
 * <p><b>Reason:</b> They copy the key's secret numbers, which stay in the HSM.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>In Spring, this is enough for RS256: the Authorization Server and the constructor of
 *       {@code NimbusJwtEncoder} take the source above. For PS256 and ES256, the encoder must also
 *       name the provider, as the remedy {@code HsmJwtEncoder} does.
 *   <li>In place of {@code JWKSet.load}, call {@code load} for each alias that you want to publish.
 *   <li>CloudHSM's keystore ignores a key's password, so {@code load} gives the key of any alias.
 *   <li>A secret key in the HSM cannot become a JWK.
 * </ul>
 */
public final class HsmJwks {
  private HsmJwks() {}

  /** Replaces {@code new RSAKey.Builder(publicKey).privateKey(privateKey)}. */
  public static RSAKey.Builder builder(RSAPublicKey publicKey, PrivateKey privateKey) {
    return builder(new RSAKey.Builder(publicKey).build(), privateKey);
  }

  /** Replaces {@code new ECKey.Builder(curve, publicKey).privateKey(privateKey)}. */
  public static ECKey.Builder builder(ECPublicKey publicKey, PrivateKey privateKey) {
    Curve curve = Curve.forECParameterSpec(publicKey.getParams());
    return builder(new ECKey.Builder(curve, publicKey).build(), privateKey);
  }

  /** Replaces {@code JWK.load} for a key pair. Returns null if the alias has no certificate. */
  public static JWK load(KeyStore keyStore, String alias, char[] password)
      throws GeneralSecurityException, JOSEException {
    if (!(keyStore.getCertificate(alias) instanceof X509Certificate certificate)) {
      return null;
    }

    JWK jwk = JWK.parse(certificate);
    PrivateKey privateKey = (PrivateKey) keyStore.getKey(alias, password);
    return jwk instanceof RSAKey rsa
        ? builder(rsa, privateKey).keyID(alias).keyStore(keyStore).build()
        : builder(jwk.toECKey(), privateKey).keyID(alias).keyStore(keyStore).build();
  }

  // Only a constructor takes the key without copying it. Nimbus 9.37 to 11 all have this one.
  @SuppressWarnings("deprecation")
  private static RSAKey.Builder builder(RSAKey jwk, PrivateKey privateKey) {
    requireAlgorithm("RSA", privateKey);
    return new RSAKey.Builder(
        new RSAKey(
            jwk.getModulus(), jwk.getPublicExponent(), null, null, null, null, null, null, null,
            privateKey, jwk.getKeyUse(), null, null, null, null, null,
            jwk.getX509CertSHA256Thumbprint(), jwk.getX509CertChain(),
            jwk.getExpirationTime(), jwk.getNotBeforeTime(), null, null));
  }

  @SuppressWarnings("deprecation")
  private static ECKey.Builder builder(ECKey jwk, PrivateKey privateKey) {
    requireAlgorithm("EC", privateKey);
    return new ECKey.Builder(
        new ECKey(
            jwk.getCurve(), jwk.getX(), jwk.getY(),
            privateKey, jwk.getKeyUse(), null, null, null, null, null,
            jwk.getX509CertSHA256Thumbprint(), jwk.getX509CertChain(),
            jwk.getExpirationTime(), jwk.getNotBeforeTime(), null, null));
  }

  private static void requireAlgorithm(String algorithm, PrivateKey key) {
    if (key != null && !algorithm.equalsIgnoreCase(key.getAlgorithm())) {
      throw new IllegalArgumentException("The private key is no " + algorithm + " key");
    }
  }
}
