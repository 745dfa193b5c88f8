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
 * Makes JWKs of Nimbus that refer to a private key in the HSM, where Nimbus would copy its numbers.
 * Such a JWK can sign, and its JSON has only the public key. It cannot hold a secret key.
 *
 * <pre>
 * JWK jwk = HsmJwks.builder(publicKey, privateKey).keyID("2027-01").build();
 * JWKSource&lt;SecurityContext&gt; jwkSource = new ImmutableJWKSet&lt;&gt;(new JWKSet(jwk));
 * </pre>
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

  // Only a constructor takes the key without copying it. Nimbus 9.37 and 10 both have this one.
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
