package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.Key;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;

@Fact(
    summary = "Ciphers, MACs, signatures and key agreements accept a key that is not in the HSM.",
    source =
        "inferred, client SDK 3 imported such keys, and the migration guide asks for no change to encryption",
    prints = "works",
    finding = "software-key-in-init")
final class SoftwareKeyInInit implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    KeyPair rsa = Hsm.softwarePair("RSA", 2048);
    KeyPair ec = Hsm.softwarePair("EC", 256);
    KeyPair deriving = hsm.ecPair(Map.of(), Map.of("DERIVE", true));
    Keys inHsm = new Keys(hsm.aesKey(), hsm.hmacKey(Map.of()), hsm.imported(rsa), deriving);
    for (Trial.Calls control : ways(hsm, inHsm, inHsm.aes()).values()) {
      control.run();
    }

    SecretKey aes = KeyGenerator.getInstance("AES", "SunJCE").generateKey();
    SecretKey hmac = KeyGenerator.getInstance("HmacSHA256", "SunJCE").generateKey();
    return Trial.ofAll(ways(hsm, new Keys(aes, hmac, rsa, ec), inHsm.aes()));
  }

  private record Keys(SecretKey aes, SecretKey hmac, KeyPair rsa, KeyPair ec) {}

  private static Map<String, Trial.Calls> ways(Hsm hsm, Keys keys, Key toWrap) throws Exception {
    String oaep = "RSA/ECB/OAEPWithSHA-1ANDMGF1Padding";
    Cipher software = Cipher.getInstance(oaep, "SunJCE");
    software.init(Cipher.ENCRYPT_MODE, keys.rsa().getPublic());
    byte[] encrypted = software.doFinal(new byte[32]);
    PrivateKey rsa = keys.rsa().getPrivate();

    return Map.of(
        "AES encryption", () -> hsm.encrypt(keys.aes()),
        "AES wrapping", () -> hsm.wrap(keys.aes(), toWrap),
        "HMAC", () -> hsm.mac("HmacSHA256", keys.hmac(), new byte[16]),
        "RSA signature", () -> hsm.sign("SHA256withRSA", rsa, new byte[16]),
        "RSA decryption", () -> hsm.cipher(oaep, Cipher.DECRYPT_MODE, rsa).doFinal(encrypted),
        "RSA unwrapping", () -> hsm.unwrap(hsm.cipher(oaep, Cipher.UNWRAP_MODE, rsa), encrypted),
        "ECDSA", () -> hsm.sign("SHA256withECDSA", keys.ec().getPrivate(), new byte[16]),
        "ECDH", () -> hsm.agree(keys.ec(), hsm.forNewKey(Map.of("SIZE", 256)), "AES"));
  }
}
