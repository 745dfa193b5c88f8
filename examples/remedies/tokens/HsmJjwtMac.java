import com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import io.jsonwebtoken.JwtBuilder;
import io.jsonwebtoken.JwtParserBuilder;
import io.jsonwebtoken.Jwts;
import io.jsonwebtoken.security.MacAlgorithm;
import io.jsonwebtoken.security.WeakKeyException;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.spec.KeySpec;
import java.util.List;
import java.util.stream.Stream;
import javax.crypto.SecretKey;

/**
 * Replaces jjwt's {@code signWith} and {@code verifyWith} for an HMAC key in the HSM. Its builder
 * and its parser take only the algorithms for which the key is long enough.
 *
 * <pre>{@code
 * HsmJjwtMac mac = new HsmJjwtMac("tokens", 256); // once
 * String token = mac.builder().subject("alice").compact();
 * mac.parser().build().parseSignedClaims(token);
 * }</pre>
 *
 * <p><b>Symptom:</b> {@code signWith(key)} throws
 * {@code Unable to determine a suitable MAC or Signature algorithm}. If you only name the
 * algorithm, jjwt signs, but takes a key of any length.
 *
 * <p><b>Reason:</b> jjwt chooses by the key's algorithm, and cannot see its length. The HSM's key
 * is a {@code GenericSecret}, as on
 * <a href="https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/88">a cluster</a>.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The HSM takes tokens of up to about 16 KB.
 *   <li>The parser has one key. To rotate keys, return the HSM's keys from a {@code keyLocator} of
 *       jjwt's own parser, which cannot check their length.
 * </ul>
 */
public final class HsmJjwtMac {
  private final SecretKey key;

  /** Those for which the key is long enough, the strongest first. */
  private final List<MacAlgorithm> algorithms;

  /** Finds the key by its label and its length, so that the HSM confirms the length. */
  public HsmJjwtMac(String label, int bits)
      throws GeneralSecurityException, IOException, AddAttributeException {
    algorithms =
        Stream.of(Jwts.SIG.HS512, Jwts.SIG.HS384, Jwts.SIG.HS256)
            .filter(algorithm -> algorithm.getKeyBitLength() <= bits)
            .toList();
    if (algorithms.isEmpty()) {
      throw new WeakKeyException("An HMAC key needs at least 256 bits");
    }

    var attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, label);
    attributes.put(KeyAttribute.SIZE, bits);
    var keyStore = KeyStoreWithAttributes.getInstance("CloudHSM");
    keyStore.load(null, null);
    if (!(keyStore.getKey((KeySpec) attributes) instanceof SecretKey found)) {
      throw new KeyException("The HSM has no secret key " + label + " of " + bits + " bits");
    }
    key = found;
  }

  /** Replaces {@code Jwts.builder().signWith(key)}, which takes the strongest algorithm. */
  public JwtBuilder builder() {
    return builder(algorithms.get(0));
  }

  /** Replaces {@code Jwts.builder().signWith(key, algorithm)}. */
  public JwtBuilder builder(MacAlgorithm algorithm) {
    if (!algorithms.contains(algorithm)) {
      throw new WeakKeyException("The key is too short for " + algorithm.getId());
    }
    return Jwts.builder().signWith(key, algorithm);
  }

  /** Replaces {@code Jwts.parser().verifyWith(key)}. */
  public JwtParserBuilder parser() {
    return Jwts.parser().sig().clear().add(algorithms).and().verifyWith(key);
  }
}
