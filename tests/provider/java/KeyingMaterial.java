import java.security.spec.AlgorithmParameterSpec;

/** The parameters that CMS passes to a key agreement, like BouncyCastle's {@code UserKeyingMaterialSpec}. */
public class KeyingMaterial implements AlgorithmParameterSpec {
  public byte[] getUserKeyingMaterial() {
    return new byte[] {1, 2, 3};
  }
}
