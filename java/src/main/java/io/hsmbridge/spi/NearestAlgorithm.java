package io.hsmbridge.spi;

import io.hsmbridge.text.Spellings;
import java.util.List;

/** Finds the algorithm of AWS that is nearest to one that it lacks. */
final class NearestAlgorithm {

  /** For some types of service: a part of a name, and what AWS has for the same purpose. */
  private record Relative(String types, String part, String inAws) {
    String applyTo(String type, String name) {
      return type.matches(types) ? name.replaceFirst("(?i)" + part, inAws) : name;
    }
  }

  private static final String PAIRS = "KeyPairGenerator|KeyFactory";

  /**
   * Where the spelling would mislead: it puts AES/CBC nearer to AES/KW than AESWrap, and raw RSA
   * nearest to RSA. They apply in this order, to the names of the JDK, BouncyCastle and JOSE.
   */
  private static final List<Relative> RELATIVES =
      List.of(
          new Relative(".*", "_(128|192|256)", ""),
          new Relative(".*", "SHA3-|SHA-?512/", "SHA"),
          new Relative(".*", "MD[25]", "SHA256"),
          new Relative("Cipher", "^AES(/?KWP|WrapPad).*", "AESWrap/ECB/ZeroPadding"), // RFC 5649
          new Relative("Cipher", "^AES/KW/", "AESWrap/ECB/"),
          new Relative("Cipher", "^(AESKW|AESWrap|DESedeWrap)$", "AESWrap/ECB/NoPadding"),
          new Relative("Cipher", "^AES/(CTR|CFB|OFB|SIC).*", "AES/CTR/NoPadding"),
          new Relative("Cipher", "^ChaCha20.*|^AES/(?!CBC|ECB|CTR).*", "AES/GCM/NoPadding"),
          new Relative("Cipher", "^RSA[/-]?OAEP.*", "RSA/ECB/OAEPPadding"),
          new Relative("Cipher", "^RSA/\\w+/(?!No|OAEP|PKCS).*", "RSA/ECB/OAEPPadding"),
          new Relative("Cipher", "/NONE/", "/ECB/"),
          new Relative("Cipher", "PKCS7Padding|ISO10126Padding", "PKCS5Padding"),
          new Relative("Signature", "^(RSA|ECDSA|DSA)$", "SHA256with$1"),
          new Relative("Signature", "withDSA", "withECDSA"),
          new Relative("Signature", "^RS(\\d+)$", "SHA$1withRSA"),
          new Relative("Signature", "^PS(\\d+)$", "SHA$1withRSA/PSS"),
          new Relative("Signature", "^ES(\\d+)$", "SHA$1withECDSA"),
          new Relative("Signature|" + PAIRS, "^Ed448$", "Ed25519"),
          new Relative("KeyAgreement", "^(XDH|X25519|X448|DH|DiffieHellman)$", "ECDH"),
          new Relative(PAIRS, "^(EC.*|DSA|XDH|X25519|X448|DH|DiffieHellman)$", "EC"),
          new Relative(PAIRS, "^RSA.*", "RSA"),
          new Relative("SecretKeyFactory", "^(PBKDF2|PBE|HKDF).*", "$1"));

  private NearestAlgorithm() {}

  /**
   * Returns the sentence that follows the refusal of an algorithm. If no name is near, it lists
   * all. AWS must have the type.
   */
  static String advice(String type, String algorithm) {
    String wanted = algorithm;
    for (Relative relative : RELATIVES) {
      wanted = relative.applyTo(type, wanted);
    }

    String prefix = type + " ";
    List<String> names =
        Services.namesWith(null).stream()
            .filter(name -> name.startsWith(prefix))
            .map(name -> name.substring(prefix.length()))
            .toList();

    String nearest = Spellings.nearest(wanted, names);
    return Spellings.isNear(wanted, nearest)
        ? "The nearest name that AWS has is " + nearest + "."
        : "AWS has no name near it, only " + String.join(", ", names) + ".";
  }
}
