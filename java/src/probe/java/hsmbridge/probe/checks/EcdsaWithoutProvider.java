package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Skipped;
import hsmbridge.probe.Trial;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Signature;
import java.util.Map;

@Fact(
    summary = "If a program names no provider, JCA may choose SunEC for an EC key of the HSM.",
    source = "inferred, SunEC accepts any ECPrivateKey, and fails only when it signs",
    prints = "works",
    finding = "provider-by-key-ec")
final class EcdsaWithoutProvider implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    requireSunEcFirst();

    // SunEC could sign with a key that this client reads in clear.
    PrivateKey key = hsm.ecPair(Map.of(), Map.of("EXTRACTABLE", false)).getPrivate();
    hsm.sign("SHA256withECDSA", key, new byte[16]);

    return Trial.of(
        () -> {
          Signature signature = Signature.getInstance("SHA256withECDSA");
          signature.initSign(key);
          signature.update(new byte[16]);
          signature.sign();
        });
  }

  /** In a JVM that has the finding's remedy, a success says nothing about those that lack it. */
  static void requireSunEcFirst() throws NoSuchAlgorithmException, Skipped {
    if (!Signature.getInstance("SHA256withECDSA").getProvider().getName().equals("SunEC")) {
      throw new Skipped("this JVM's security properties put another provider before SunEC");
    }
  }
}
