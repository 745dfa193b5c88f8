import io.jsonwebtoken.JwtBuilder;
import io.jsonwebtoken.Jwts;
import io.jsonwebtoken.security.Keys;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.util.Objects;

/**
 * Names the provider where jjwt uses a private key in the HSM. It covers PS256 to PS512, ES256 to
 * ES512, and ECDH-ES alone or with A128KW, A192KW or A256KW, on P-256, P-384 and P-521. jjwt still
 * refuses a sender's point that is not on the curve.
 *
 * <pre>{@code
 * String token = HsmJjwt.builder().subject("alice").signWith(privateKey).compact();
 * JwtParser parser = Jwts.parser().decryptWith(HsmJjwt.ecdhKey(ecPrivateKey)).build();
 * }</pre>
 *
 * <p><b>Symptom:</b> PS256 fails with {@code Unable to compute PS256 signature}, and ES256 may fail
 * with AWS. ECDH-ES fails with {@code ECDH without a KDF is off}.
 *
 * <p><b>Reason:</b> jjwt names no provider. For RSA-PSS, the JDK chooses its own provider before it
 * sees the key. For ECDSA, it may give the HSM's key to its own provider too. For ECDH-ES, jjwt
 * derives the token's key itself, so it needs the shared secret.
 *
 * <p><b>Limits:</b> Signing gives up nothing. For ECDH-ES, the client needs
 * {@code configure-jce --enable-ecdh-without-kdf}, and the key needs {@code derive=true}. Each
 * token's shared secret is then in the JVM's memory, as with a key in software. The setting allows
 * that for every key of the client that has {@code derive=true}.
 */
public final class HsmJjwt {
  private HsmJjwt() {}

  /** Replaces {@code Jwts.builder()} for a token that a private key in the HSM signs. */
  public static JwtBuilder builder() {
    return Jwts.builder().provider(hsm());
  }

  /** Returns what to pass to {@code decryptWith}, or to return from a key locator, for ECDH-ES. */
  public static PrivateKey ecdhKey(PrivateKey privateKey) {
    return Keys.builder(privateKey).provider(hsm()).build();
  }

  private static Provider hsm() {
    return Objects.requireNonNull(Security.getProvider("CloudHSM"), "Register CloudHSM first");
  }
}
