package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.util.Map;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;

@Fact(
    summary = "Ciphers, MACs and signatures accept a key that is not in the HSM.",
    source =
        "inferred, client SDK 3 imported such keys, and the migration guide asks for no change to encryption",
    prints = "works",
    finding = "software-key-in-init")
final class SoftwareKeyInInit implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.encrypt(hsm.aesKey());
    hsm.mac("HmacSHA256", hsm.hmacKey(Map.of()), new byte[16]);
    hsm.sign("SHA256withRSA", hsm.rsaPair().getPrivate(), new byte[16]);
    hsm.sign("SHA256withECDSA", hsm.ecPair().getPrivate(), new byte[16]);

    SecretKey aes = KeyGenerator.getInstance("AES", "SunJCE").generateKey();
    SecretKey hmac = KeyGenerator.getInstance("HmacSHA256", "SunJCE").generateKey();
    PrivateKey rsa =
        KeyPairGenerator.getInstance("RSA", "SunRsaSign").generateKeyPair().getPrivate();
    PrivateKey ec = KeyPairGenerator.getInstance("EC", "SunEC").generateKeyPair().getPrivate();

    return Trial.ofAll(
        Map.of(
            "AES", () -> hsm.encrypt(aes),
            "HMAC", () -> hsm.mac("HmacSHA256", hmac, new byte[16]),
            "RSA", () -> hsm.sign("SHA256withRSA", rsa, new byte[16]),
            "EC", () -> hsm.sign("SHA256withECDSA", ec, new byte[16])));
  }
}
