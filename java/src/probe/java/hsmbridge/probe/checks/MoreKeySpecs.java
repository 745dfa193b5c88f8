package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.spec.KeySpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.DESedeKeySpec;
import javax.crypto.spec.SecretKeySpec;

@Fact(
    summary =
        "Key factories may refuse compressed points, other specifications, and getKeySpec of secrets.",
    source =
        "inferred, the user guide does not list them in \"Supported mechanisms for JCE provider\"",
    prints = "works",
    finding = "more-key-specs")
final class MoreKeySpecs implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyFactory ecFactory = KeyFactory.getInstance("EC", hsm.provider());
    KeyPair ec = Hsm.softwarePair("EC", 256);
    hsm.own(ecFactory.generatePublic(new X509EncodedKeySpec(ec.getPublic().getEncoded())));
    KeySpec compressed = compressed(ec.getPublic().getEncoded());

    SecretKeyFactory aesFactory = SecretKeyFactory.getInstance("AES", hsm.provider());
    SecretKey aes = KeyGenerator.getInstance("AES", "SunJCE").generateKey();
    KeySpec tripleDes =
        new DESedeKeySpec(KeyGenerator.getInstance("DESede", "SunJCE").generateKey().getEncoded());

    Map<String, Trial.Calls> ways =
        new HashMap<>(
            Map.of(
                "compressed point", () -> hsm.own(ecFactory.generatePublic(compressed)),
                "getKeySpec of a private key",
                    () -> ecFactory.getKeySpec(ec.getPrivate(), PKCS8EncodedKeySpec.class),
                "getKeySpec of a secret key", () -> aesFactory.getKeySpec(aes, SecretKeySpec.class),
                "DESedeKeySpec",
                    () ->
                        hsm.own(
                            SecretKeyFactory.getInstance("DESede", hsm.provider())
                                .generateSecret(tripleDes))));
    SecretKey inHsm = hsm.aesKey();
    if (inHsm.getEncoded() != null) {
      ways.put(
          "getKeySpec of a key in the HSM",
          () -> aesFactory.getKeySpec(inHsm, SecretKeySpec.class));
    }
    return Trial.ofAll(ways);
  }

  /** Compresses the point at the end of a public key on P-256 (SEC 1, 2.3.3). */
  private static KeySpec compressed(byte[] encoded) {
    String head = "3039301306072a8648ce3d020106082a8648ce3d030107032200";
    String form = encoded[encoded.length - 1] % 2 == 0 ? "02" : "03";
    String x = HexFormat.of().formatHex(encoded, encoded.length - 64, encoded.length - 32);
    return new X509EncodedKeySpec(HexFormat.of().parseHex(head + form + x));
  }
}
