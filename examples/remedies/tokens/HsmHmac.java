import static java.nio.charset.StandardCharsets.UTF_8;

import com.auth0.jwt.algorithms.Algorithm;
import com.auth0.jwt.exceptions.SignatureGenerationException;
import com.auth0.jwt.exceptions.SignatureVerificationException;
import com.auth0.jwt.interfaces.DecodedJWT;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Objects;
import javax.crypto.Mac;
import javax.crypto.SecretKey;

/**
 * Replaces java-jwt's {@code Algorithm.HMAC256}, {@code HMAC384} and {@code HMAC512} for a key in
 * the HSM.
 *
 * <pre>{@code
 * JWT.require(HsmHmac.hmac256(secretKey)).build().verify(token);
 * }</pre>
 *
 * <p><b>Symptom:</b> {@code Algorithm.HMAC256} throws {@code The Secret cannot be null}.
 *
 * <p><b>Reason:</b> java-jwt takes the key's bytes, which stay in the HSM.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The HSM takes tokens of up to about 16 KB. Longer ones fail verification.
 *   <li>It takes a key of any length, as java-jwt does. Generate one that is at least as long as
 *       the hash.
 *   <li>In an outage of the HSM, each token fails with a {@code SignatureVerificationException}.
 *       Its cause is then the HSM's exception. For a wrong signature, it has no cause.
 * </ul>
 */
public final class HsmHmac extends Algorithm {
  private final String macName;
  private final SecretKey key;

  private HsmHmac(String name, String macName, SecretKey key) {
    super(name, macName);
    this.macName = macName;
    this.key = Objects.requireNonNull(key);
  }

  public static Algorithm hmac256(SecretKey key) {
    return new HsmHmac("HS256", "HmacSHA256", key);
  }

  public static Algorithm hmac384(SecretKey key) {
    return new HsmHmac("HS384", "HmacSHA384", key);
  }

  public static Algorithm hmac512(SecretKey key) {
    return new HsmHmac("HS512", "HmacSHA512", key);
  }

  @Override
  public byte[] sign(byte[] content) {
    try {
      return mac(content);
    } catch (GeneralSecurityException | RuntimeException e) {
      throw new SignatureGenerationException(this, e);
    }
  }

  @Override
  public void verify(DecodedJWT jwt) {
    byte[] content = (jwt.getHeader() + "." + jwt.getPayload()).getBytes(UTF_8);
    boolean isValid;
    try {
      byte[] signature = Base64.getUrlDecoder().decode(jwt.getSignature());
      isValid = MessageDigest.isEqual(mac(content), signature);
    } catch (GeneralSecurityException | RuntimeException e) {
      // Callers expect this one exception, also for a token that is too long for the HSM.
      throw new SignatureVerificationException(this, e);
    }

    if (!isValid) {
      throw new SignatureVerificationException(this);
    }
  }

  private byte[] mac(byte[] content) throws GeneralSecurityException {
    Mac mac = Mac.getInstance(macName, "CloudHSM");
    mac.init(key);
    return mac.doFinal(content);
  }
}
