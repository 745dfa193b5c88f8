import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.EncryptionMethod;
import com.nimbusds.jose.JWEAlgorithm;
import com.nimbusds.jose.JWEEncrypter;
import com.nimbusds.jose.JWEHeader;
import com.nimbusds.jose.JWEObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.ECDHEncrypter;
import com.nimbusds.jose.crypto.RSAEncrypter;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jose.util.JSONObjectUtils;
import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.crypto.Cipher;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;
import org.jose4j.jwe.JsonWebEncryption;

/** Encrypted tokens from Nimbus and jose4j, valid and broken, for a pair that has a twin. */
final class Envelopes {
  private static final String CLAIMS = "{\"sub\":\"" + Tokens.SUBJECT + "\"}";

  private static final int HEADER = 0;
  private static final int KEY = 1;
  private static final int CIPHERTEXT = 3;

  record Envelope(String name, Twins.Pair pair, String token, boolean isValid) {}

  interface Recipient {
    String subjectOf(Twins.Pair pair, String token) throws Exception;
  }

  private Envelopes() {}

  /** Returns tokens with RSA-OAEP and RSA-OAEP-256, and Nimbus's with these other algorithms. */
  static List<Envelope> withRsa(String... others) throws Exception {
    Twins.Pair pair = Twins.pair("known-rsa");
    PublicKey key = pair.publicKey();
    List<Envelope> all = new ArrayList<>();
    for (String algorithm : List.of("RSA-OAEP", "RSA-OAEP-256")) {
      for (String method : List.of("A128GCM", "A256GCM", "A128CBC-HS256", "A256CBC-HS512")) {
        all.add(new Envelope(algorithm + method, pair, byNimbus(key, algorithm, method), true));
        all.add(new Envelope(algorithm + method, pair, byJose4j(key, algorithm, method), true));
      }
    }
    for (String algorithm : others) {
      all.add(new Envelope(algorithm, pair, byNimbus(key, algorithm, "A256GCM"), true));
    }

    String token = byNimbus(key, "RSA-OAEP-256", "A256GCM");
    Map.of(
            "another key", byNimbus(Tokens.rsaPublicKey(), "RSA-OAEP-256", "A256GCM"),
            "changed key", flipped(token, KEY),
            "short ciphertext of the key", with(token, KEY, new byte[5]),
            "long ciphertext of the key", with(token, KEY, new byte[300]),
            "no key", with(token, KEY, new byte[0]),
            "empty key", with(token, KEY, oaep(key, new byte[0])),
            "short key", with(token, KEY, oaep(key, new byte[16])),
            "wrong key", with(token, KEY, oaep(key, new byte[32])),
            "changed content", flipped(token, CIPHERTEXT),
            "unknown critical header", withCriticalHeader(key, "RSA-OAEP-256"))
        .forEach((name, broken) -> all.add(new Envelope(name, pair, broken, false)));
    return all;
  }

  /** Returns tokens with each algorithm of ECDH-ES, on each curve. */
  static List<Envelope> withEcdh() throws Exception {
    List<Envelope> all = new ArrayList<>();
    for (String label : List.of("known-ec", "known-ec384", "known-ec521")) {
      Twins.Pair pair = Twins.pair(label);
      PublicKey key = pair.publicKey();
      for (String wrap : List.of("", "+A128KW", "+A192KW", "+A256KW")) {
        String algorithm = "ECDH-ES" + wrap;
        all.add(new Envelope(algorithm, pair, byNimbus(key, algorithm, "A128CBC-HS256"), true));
        all.add(new Envelope(algorithm, pair, byJose4j(key, algorithm, "A256GCM"), true));
      }
    }

    Twins.Pair pair = Twins.pair("known-ec");
    PublicKey otherCurve = Twins.pair("known-ec384").publicKey();
    String token = byNimbus(pair.publicKey(), "ECDH-ES+A128KW", "A256GCM");
    Map.of(
            "another key", byNimbus(Tokens.ecPublicKey(), "ECDH-ES", "A256GCM"),
            "another curve", byNimbus(otherCurve, "ECDH-ES", "A256GCM"),
            "point off the curve", withPointOffTheCurve(token),
            "changed key", flipped(token, KEY),
            "changed content", flipped(token, CIPHERTEXT),
            "unknown critical header", withCriticalHeader(pair.publicKey(), "ECDH-ES"))
        .forEach((name, broken) -> all.add(new Envelope(name, pair, broken, false)));
    return all;
  }

  /** Fails unless, under load, both open the valid tokens, and throw the same for the others. */
  static void assertOpensAlike(List<Envelope> envelopes, Recipient usual, Recipient remedy)
      throws Exception {
    assertTrue(envelopes.size() <= 100, "The load must reach each token");
    List<String> expected = envelopes.stream().map(each -> outcome(usual, each)).toList();

    Load.assertLeavesNoKey(
        i -> {
          Envelope each = envelopes.get(i % envelopes.size());
          String outcome = outcome(remedy, each);
          assertEquals(expected.get(i % envelopes.size()), outcome, each.name());
          assertEquals(each.isValid(), outcome.equals(Tokens.SUBJECT), each.name() + outcome);
        });
  }

  private static String outcome(Recipient recipient, Envelope envelope) {
    try {
      return recipient.subjectOf(envelope.pair(), envelope.token());
    } catch (Exception e) {
      return e.getClass().getName();
    }
  }

  static String byNimbus(PublicKey key, String algorithm, String method) throws Exception {
    return encrypt(key, header(algorithm, method).build());
  }

  static String withCriticalHeader(PublicKey key, String algorithm) throws Exception {
    var header = header(algorithm, "A256GCM").criticalParams(Set.of("tenant"));
    return encrypt(key, header.customParam("tenant", "shop").build());
  }

  private static JWEHeader.Builder header(String algorithm, String method) {
    return new JWEHeader.Builder(JWEAlgorithm.parse(algorithm), EncryptionMethod.parse(method))
        .agreementPartyUInfo(Base64URL.encode("sender"))
        .agreementPartyVInfo(Base64URL.encode("recipient"));
  }

  private static String encrypt(PublicKey key, JWEHeader header) throws Exception {
    JWEEncrypter encrypter =
        key instanceof RSAPublicKey rsa
            ? new RSAEncrypter(rsa)
            : new ECDHEncrypter((ECPublicKey) key);
    var jwe = new JWEObject(header, new Payload(CLAIMS));
    jwe.encrypt(encrypter);
    return jwe.serialize();
  }

  private static String byJose4j(PublicKey key, String algorithm, String method) throws Exception {
    var jwe = new JsonWebEncryption();
    jwe.setAlgorithmHeaderValue(algorithm);
    jwe.setEncryptionMethodHeaderParameter(method);
    jwe.setKey(key);
    jwe.setPayload(CLAIMS);
    return jwe.getCompactSerialization();
  }

  private static byte[] oaep(PublicKey key, byte[] content) throws Exception {
    var sha256 =
        new OAEPParameterSpec(
            "SHA-256", "MGF1", MGF1ParameterSpec.SHA256, PSource.PSpecified.DEFAULT);
    Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding", "SunJCE");
    cipher.init(Cipher.ENCRYPT_MODE, key, sha256);
    return cipher.doFinal(content);
  }

  private static String withPointOffTheCurve(String token) throws Exception {
    Map<String, Object> header = JSONObjectUtils.parse(new String(part(token, HEADER), UTF_8));
    Map<String, Object> point = JSONObjectUtils.getJSONObject(header, "epk");
    point.put("y", point.get("x"));
    return with(token, HEADER, JSONObjectUtils.toJSONString(header).getBytes(UTF_8));
  }

  private static String flipped(String token, int index) {
    byte[] bytes = part(token, index);
    bytes[bytes.length - 1] ^= 1;
    return with(token, index, bytes);
  }

  private static byte[] part(String token, int index) {
    return new Base64URL(token.split("\\.")[index]).decode();
  }

  private static String with(String token, int index, byte[] part) {
    String[] parts = token.split("\\.");
    parts[index] = Base64URL.encode(part).toString();
    return String.join(".", parts);
  }
}
