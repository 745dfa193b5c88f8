package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyFactory;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.KeySpec;
import java.util.HashMap;
import java.util.Map;

@Fact(
    summary = "An imported RSA private key needs all its numbers, PRIVATE_EXPONENT too.",
    source =
        "seen, https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/57; pull request 58 has the cause",
    prints = "AttributeException: Attributes being specified are incomplete: Incomplete template…")
final class ImportWithoutPrivateExponent implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    RSAPrivateCrtKey key = (RSAPrivateCrtKey) Hsm.softwarePair("RSA", 2048).getPrivate();
    Map<String, byte[]> numbers = new HashMap<>();
    numbers.put("MODULUS", key.getModulus().toByteArray());
    numbers.put("PUBLIC_EXPONENT", key.getPublicExponent().toByteArray());
    numbers.put("PRIVATE_EXPONENT", key.getPrivateExponent().toByteArray());
    numbers.put("PRIME_P", key.getPrimeP().toByteArray());
    numbers.put("PRIME_Q", key.getPrimeQ().toByteArray());
    numbers.put("PRIME_EXPONENT_P", key.getPrimeExponentP().toByteArray());
    numbers.put("PRIME_EXPONENT_Q", key.getPrimeExponentQ().toByteArray());
    numbers.put("CRT_COEFFICIENT", key.getCrtCoefficient().toByteArray());

    KeyFactory factory = KeyFactory.getInstance("RSA", hsm.provider());
    hsm.own(factory.generatePrivate((KeySpec) hsm.forNewKey(numbers)));
    numbers.remove("PRIVATE_EXPONENT");

    return Trial.of(() -> hsm.own(factory.generatePrivate((KeySpec) hsm.forNewKey(numbers))));
  }
}
