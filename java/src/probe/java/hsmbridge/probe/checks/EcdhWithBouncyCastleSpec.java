package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyPair;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Arrays;
import java.util.Map;

@Fact(
    summary = "KeyAgreement may refuse BouncyCastle's UserKeyingMaterialSpec.",
    source = "inferred, AWS's sample EcdhWithX963KdfRunner uses a class of AWS's own",
    prints = "works",
    finding = "ecdh-bouncycastle-spec")
final class EcdhWithBouncyCastleSpec implements Check {

  /** The spec has no size, so BouncyCastle names the key by this object identifier. */
  private static final String AES_256_WRAP = "2.16.840.1.101.3.4.1.45";

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyPair keys = hsm.ecPair(Map.of(), Map.of("DERIVE", true));
    hsm.agree(keys, hsm.forNewKey(Map.of("SIZE", 256)), "AES");
    AlgorithmParameterSpec one = spec(hsm, new byte[] {1});
    AlgorithmParameterSpec other = spec(hsm, new byte[] {2});

    return Trial.of(
        () -> {
          byte[] withOne = hsm.encrypt(hsm.agree(keys, one, AES_256_WRAP));
          byte[] withOther = hsm.encrypt(hsm.agree(keys, other, AES_256_WRAP));
          Trial.require(!Arrays.equals(withOne, withOther), "the keying material is ignored");
        });
  }

  /**
   * Returns BouncyCastle's class if AWS's jar has it, else one like it. A provider that looks for
   * the real class then fails to link, which settles nothing.
   */
  private static AlgorithmParameterSpec spec(Hsm hsm, byte[] material)
      throws ReflectiveOperationException {
    try {
      Class<?> real =
          Class.forName(
              "org.bouncycastle.jcajce.spec.UserKeyingMaterialSpec", true, hsm.api().loader());
      return (AlgorithmParameterSpec) real.getConstructor(byte[].class).newInstance(material);
    } catch (ClassNotFoundException e) {
      return new UserKeyingMaterialSpec(material);
    }
  }

  public record UserKeyingMaterialSpec(byte[] getUserKeyingMaterial)
      implements AlgorithmParameterSpec {}
}
