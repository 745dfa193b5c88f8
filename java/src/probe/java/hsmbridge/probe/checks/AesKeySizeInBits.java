package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.util.Map;
import javax.crypto.SecretKey;

@Fact(
    summary = "SIZE is in bits: a key of 256 is 32 bytes long, and 8 more once it is wrapped.",
    source = "documented, user guide, \"Known issues for the JCE SDK\", and RFC 3394",
    prints = "40")
final class AesKeySizeInBits implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    SecretKey key = hsm.aesKey(Map.of("SIZE", 256));
    byte[] wrapped = hsm.wrap(hsm.aesKey(), key);

    return () -> wrapped.length;
  }
}
