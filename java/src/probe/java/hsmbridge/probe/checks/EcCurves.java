package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyPairGenerator;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.util.ArrayList;
import java.util.List;

@Fact(
    summary = "EC keys can use five curves.",
    source = "documented, user guide, \"Supported key types for JCE provider\"",
    prints = "224, 256, 384, 521, 256")
final class EcCurves implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.ecPair();
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", hsm.provider());

    return () -> {
      List<String> sizes = new ArrayList<>();
      for (String curve :
          List.of("secp224r1", "secp256r1", "secp384r1", "secp521r1", "secp256k1")) {
        generator.initialize(new ECGenParameterSpec(curve));
        ECPublicKey key = (ECPublicKey) hsm.own(generator.generateKeyPair()).getPublic();
        sizes.add(String.valueOf(key.getParams().getCurve().getField().getFieldSize()));
      }
      return String.join(", ", sizes);
    };
  }
}
