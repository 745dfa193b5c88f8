import io.jsonwebtoken.JwtParserBuilder;
import io.jsonwebtoken.Jwts;
import io.jsonwebtoken.lang.Assert;
import io.jsonwebtoken.security.DecryptionKeyRequest;
import io.jsonwebtoken.security.InvalidKeyException;
import io.jsonwebtoken.security.KeyAlgorithm;
import io.jsonwebtoken.security.KeyRequest;
import io.jsonwebtoken.security.KeyResult;
import io.jsonwebtoken.security.SecurityException;
import io.jsonwebtoken.security.WeakKeyException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.RSAKey;
import java.security.spec.MGF1ParameterSpec;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import javax.crypto.spec.SecretKeySpec;

/**
 * Replaces jjwt's RSA-OAEP and RSA-OAEP-256. The HSM decrypts each token's key instead of
 * unwrapping it.
 *
 * <pre>{@code
 * JwtParser parser = HsmRsaOaep.parser().decryptWith(privateKey).build();
 * }</pre>
 *
 * <p><b>Symptom:</b> Decryption throws a {@code WeakKeyException}:
 * {@code The provided key has a length of 0 bits}.
 *
 * <p><b>Reason:</b> jjwt unwraps the token's key into the HSM, where it cannot read the bytes, and
 * never destroys it.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The private key needs {@code decrypt=true}. Each token's key is in the JVM's memory, as
 *       with a key in software.
 *   <li>It refuses RSA1_5, as AWS does in FIPS mode.
 *   <li>The builder is jjwt's own, so this class cannot stop you from adding the RSA algorithms of
 *       {@code Jwts.KEY} again. They open no token, and let any sender fill the HSM with keys. To
 *       admit fewer algorithms, pass the constants of this class to the builder's {@code key()}.
 * </ul>
 */
public final class HsmRsaOaep implements KeyAlgorithm<PublicKey, PrivateKey> {
  public static final HsmRsaOaep RSA_OAEP = new HsmRsaOaep(Jwts.KEY.RSA_OAEP, "SHA-1");
  public static final HsmRsaOaep RSA_OAEP_256 = new HsmRsaOaep(Jwts.KEY.RSA_OAEP_256, "SHA-256");

  private final KeyAlgorithm<PublicKey, PrivateKey> usual;
  private final String hash;

  /** Each key is checked once, because reading its length is a request to the cluster. */
  private final Set<PrivateKey> checkedKeys =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private HsmRsaOaep(KeyAlgorithm<PublicKey, PrivateKey> usual, String hash) {
    this.usual = usual;
    this.hash = hash;
  }

  /** Replaces {@code Jwts.parser()}. */
  public static JwtParserBuilder parser() {
    // The sender chooses the algorithm. Each one that unwraps would let anybody fill the HSM.
    return Jwts.parser()
        .key()
        .remove(Jwts.KEY.RSA1_5)
        .remove(Jwts.KEY.RSA_OAEP)
        .remove(Jwts.KEY.RSA_OAEP_256)
        .add(RSA_OAEP)
        .add(RSA_OAEP_256)
        .and();
  }

  @Override
  public String getId() {
    return usual.getId();
  }

  @Override
  public KeyResult getEncryptionKey(KeyRequest<PublicKey> request) {
    return usual.getEncryptionKey(request);
  }

  @Override
  public SecretKey getDecryptionKey(DecryptionKeyRequest<PrivateKey> request) {
    PrivateKey key = request.getKey();
    if (!checkedKeys.contains(key)) {
      check(key);
      checkedKeys.add(key);
    }
    byte[] encryptedKey = Assert.notEmpty(request.getPayload(), "The token has no encrypted key");

    // Without these parameters, providers differ in the hash for MGF1.
    var mgf1 = new MGF1ParameterSpec(hash);
    var parameters = new OAEPParameterSpec(hash, "MGF1", mgf1, PSource.PSpecified.DEFAULT);
    String name = "RSA/ECB/OAEPWith" + hash + "AndMGF1Padding";
    try {
      Cipher cipher =
          request.getProvider() == null
              ? Cipher.getInstance(name)
              : Cipher.getInstance(name, request.getProvider());
      cipher.init(Cipher.DECRYPT_MODE, key, parameters);
      return new SecretKeySpec(cipher.doFinal(encryptedKey), "AES");
    } catch (GeneralSecurityException | RuntimeException e) {
      throw new SecurityException("Cannot decrypt the token's key", e);
    }
  }

  private void check(PrivateKey key) {
    if (!"RSA".equals(key.getAlgorithm())) {
      throw new InvalidKeyException(getId() + " needs an RSA key");
    }
    if (key instanceof RSAKey rsa && rsa.getModulus().bitLength() < 2048) {
      throw new WeakKeyException(getId() + " needs a key of at least 2048 bits");
    }
  }
}
