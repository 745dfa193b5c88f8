import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.crypto.factories.DefaultJWSVerifierFactory;
import java.security.Key;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.function.Executable;

/** Keys that exist in the HSM and in software, and comparisons of what a library does with them. */
final class Twins {
  record Pair(String label, PublicKey publicKey, PrivateKey inSoftware, PrivateKey inHsm) {}

  record Secret(String label, SecretKey inSoftware, SecretKey inHsm) {}

  record Signing(String algorithm, Pair pair) {}

  interface Issuer {
    String token(String algorithm, Pair pair) throws Exception;
  }

  private static final Map<String, Pair> PAIRS = new HashMap<>();

  private Twins() {}

  static Pair pair(String label) throws Exception {
    if (!PAIRS.containsKey(label)) {
      KeyStore file = Application.inSoftware(label);
      PublicKey publicKey = file.getCertificate(label).getPublicKey();
      var inSoftware = (PrivateKey) file.getKey(label, Application.PASSWORD);
      PAIRS.put(label, new Pair(label, publicKey, inSoftware, Application.privateKey(label)));
    }
    return PAIRS.get(label);
  }

  /** Imports a new HMAC key. */
  static Secret secret(int bits) throws Exception {
    var random = new SecureRandom();
    byte[] value = new byte[bits / 8];
    random.nextBytes(value);
    String label = "hmac-" + random.nextLong();

    var attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, label);
    attributes.put(KeyAttribute.VALUE, value);
    attributes.put(KeyAttribute.TOKEN, true);
    attributes.put(KeyAttribute.EXTRACTABLE, false);
    var factory = SecretKeyFactory.getInstance("GenericSecret", Application.HSM);
    var inSoftware = new SecretKeySpec(value, "HmacSHA" + Math.max(bits, 256));
    return new Secret(label, inSoftware, factory.generateSecret(attributes));
  }

  /** Returns each algorithm of RSA-PSS and ECDSA, and these others of RSA, with a key for it. */
  static List<Signing> signings(String... others) throws Exception {
    Pair rsa = pair("known-rsa");
    var all = new ArrayList<Signing>();
    for (String algorithm : others) {
      all.add(new Signing(algorithm, rsa));
    }
    for (String algorithm : List.of("PS256", "PS384", "PS512")) {
      all.add(new Signing(algorithm, rsa));
    }
    all.add(new Signing("ES256", pair("known-ec")));
    all.add(new Signing("ES384", pair("known-ec384")));
    all.add(new Signing("ES512", pair("known-ec521")));
    return all;
  }

  /** Fails unless, under load, the remedy's tokens are valid and differ only in the signature. */
  static void assertSignsAlike(List<Signing> signings, Issuer usual, Issuer remedy)
      throws Exception {
    var expected = new ArrayList<String>();
    for (Signing each : signings) {
      expected.add(usual.token(each.algorithm(), each.pair()));
    }

    Load.assertLeavesNoKey(
        i -> {
          Signing each = signings.get(i % signings.size());
          String token = remedy.token(each.algorithm(), each.pair());
          assertSameToken(expected.get(i % signings.size()), token, each.pair().publicKey());
        });
    for (Signing each : signings) {
      Application.assertHsmDid("sign", each.pair().label());
    }
  }

  /** Fails unless a token has the expected header and claims, byte for byte, and is valid. */
  static void assertSameToken(String expected, String token, Key verificationKey) throws Exception {
    JWSObject jws = JWSObject.parse(token);
    assertEquals(signedText(JWSObject.parse(expected)), signedText(jws));

    var verifiers = new DefaultJWSVerifierFactory();
    assertTrue(jws.verify(verifiers.createJWSVerifier(jws.getHeader(), verificationKey)));
  }

  private static String signedText(JWSObject jws) {
    return jws.getParsedParts()[0].decodeToString() + jws.getParsedParts()[1].decodeToString();
  }

  /** Fails unless both throw, and the exceptions have the same class. */
  static void assertBothRefuse(Executable usual, Executable remedy) {
    Exception expected = assertThrows(Exception.class, usual);
    assertEquals(expected.getClass(), assertThrows(Exception.class, remedy).getClass());
  }
}
