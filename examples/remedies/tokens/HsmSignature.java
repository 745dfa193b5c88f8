import com.auth0.jwt.algorithms.Algorithm;
import com.auth0.jwt.exceptions.SignatureGenerationException;
import com.auth0.jwt.interfaces.DecodedJWT;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.function.Supplier;

/**
 * Wraps java-jwt's algorithm for PS256 to PS512, or ES256 to ES512, and signs in the HSM. The
 * wrapped algorithm still gives the key's ID, and verifies.
 *
 * <pre>{@code
 * new HsmSignature(Algorithm.RSA256PSS(publicKey, null), () -> privateKey);
 * new HsmSignature(Algorithm.ECDSA256(keyProvider), keyProvider::getPrivateKey);
 * }</pre>
 *
 * <p><b>Symptom:</b> PS256 fails with {@code The Token's Signature couldn't be generated}. ES256
 * may fail with AWS.
 *
 * <p><b>Reason:</b> java-jwt has no option for a provider. For RSA-PSS, the JDK chooses its own
 * provider before it sees the key. For ECDSA, it may give the HSM's key to its own provider too.
 *
 * <p><b>Limits:</b> It signs only with a key of the HSM. The tokens stay the same.
 */
public final class HsmSignature extends Algorithm {
  private static final String PROVIDER = "CloudHSM";

  private final Algorithm usual;
  private final Supplier<? extends PrivateKey> privateKey;
  private final int hashBits;

  public HsmSignature(Algorithm usual, Supplier<? extends PrivateKey> privateKey) {
    super(usual.getName(), usual.toString());
    if (!usual.getName().matches("[PE]S(256|384|512)")) {
      throw new IllegalArgumentException(usual.getName() + " is neither RSA-PSS nor ECDSA");
    }
    this.usual = usual;
    this.privateKey = privateKey;
    this.hashBits = Integer.parseInt(usual.getName().substring(2));
  }

  @Override
  public String getSigningKeyId() {
    return usual.getSigningKeyId();
  }

  @Override
  public void verify(DecodedJWT jwt) {
    usual.verify(jwt);
  }

  @Override
  public byte[] sign(byte[] content) {
    try {
      return getName().startsWith("PS") ? signPss(content) : signEcdsa(content);
    } catch (GeneralSecurityException e) {
      throw new SignatureGenerationException(this, e);
    }
  }

  private byte[] signPss(byte[] content) throws GeneralSecurityException {
    String hash = "SHA-" + hashBits;
    Signature pss = Signature.getInstance("RSASSA-PSS", PROVIDER);
    pss.setParameter(
        new PSSParameterSpec(hash, "MGF1", new MGF1ParameterSpec(hash), hashBits / 8, 1));
    pss.initSign(privateKey.get());
    pss.update(content);
    return pss.sign();
  }

  private byte[] signEcdsa(byte[] content) throws GeneralSecurityException {
    Signature ecdsa = Signature.getInstance("SHA" + hashBits + "withECDSA", PROVIDER);
    ecdsa.initSign(privateKey.get());
    ecdsa.update(content);
    return toJose(ecdsa.sign(), hashBits == 512 ? 66 : hashBits / 8);
  }

  /** AWS gives a DER sequence of two integers. A token has them side by side, each of one size. */
  private static byte[] toJose(byte[] signature, int size) throws SignatureException {
    ByteBuffer der = ByteBuffer.wrap(signature);
    der.position(signature[1] == (byte) 0x81 ? 3 : 2); // after the sequence's tag and length

    byte[] jose = new byte[2 * size];
    for (int end : new int[] {size, 2 * size}) {
      der.get(); // the integer's tag
      int length = der.get();
      if (der.get(der.position()) == 0) { // DER's sign byte
        der.get();
        length--;
      }
      if (length > size) {
        throw new SignatureException("The key's curve does not fit the algorithm");
      }
      der.get(jose, end - length, length);
    }
    return jose;
  }
}
