import io.jsonwebtoken.JwtBuilder;
import io.jsonwebtoken.Jwts;
import io.jsonwebtoken.security.Keys;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.util.Objects;

/** Names the provider where jjwt uses a private key in the HSM. It gives up nothing. */
public final class HsmJjwt {
  private HsmJjwt() {}

  /** Replaces {@code Jwts.builder()} for a token that a private key in the HSM signs. */
  public static JwtBuilder builder() {
    return Jwts.builder().provider(hsm());
  }

  /**
   * Returns what to pass to {@code decryptWith}, or to return from a key locator, for ECDH-ES. It
   * needs {@code configure-jce --enable-ecdh-without-kdf}, and a key with {@code derive=true}.
   */
  public static PrivateKey ecdhKey(PrivateKey privateKey) {
    return Keys.builder(privateKey).provider(hsm()).build();
  }

  private static Provider hsm() {
    return Objects.requireNonNull(Security.getProvider("CloudHSM"), "Register CloudHSM first");
  }
}
