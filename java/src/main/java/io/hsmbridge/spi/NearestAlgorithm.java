package io.hsmbridge.spi;

import io.hsmbridge.text.Spellings;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Finds the algorithm of AWS that is nearest to one that it lacks. */
final class NearestAlgorithm {

  /** A part of a name in upper case, and what AWS has for the same purpose. */
  private record Relative(Pattern part, String inAws) {
    Relative(String part, String inAws) {
      this(Pattern.compile(part), inAws);
    }
  }

  /**
   * Where the spelling would mislead: it puts AES/CBC nearer to AES/KW than AESWrap. They apply in
   * this order. The names are from "Java Security Standard Algorithm Names", and BouncyCastle's.
   */
  private static final List<Relative> RELATIVES =
      List.of(
          new Relative("_(128|192|256)", ""),
          new Relative("^AES(/?KWP|WRAPPAD).*", "AESWrap/ECB/ZeroPadding"), // RFC 5649
          new Relative("^AES/KW/", "AESWrap/ECB/"),
          new Relative("^(AESKW|AESWRAP|DESEDEWRAP)$", "AESWrap/ECB/NoPadding"),
          new Relative("^CHACHA20-POLY1305.*|^AES/(CCM|EAX|OCB|GCM).*", "AES/GCM/NoPadding"),
          new Relative(
              "^CHACHA20.*|^RC4.*|^ARCFOUR.*|^AES/(CTR|CFB|OFB|SIC).*", "AES/CTR/NoPadding"),
          new Relative("/NONE/", "/ECB/"),
          new Relative("PKCS7PADDING|ISO10126PADDING", "PKCS5Padding"),
          new Relative("SHA3-|SHA-?512/", "SHA"),
          new Relative("MD[25]", "SHA256"),
          new Relative("^(XDH|X25519|X448|DH|DIFFIEHELLMAN)$", "ECDH"),
          new Relative("^DSA$", "EC"),
          new Relative("WITHDSA", "withECDSA"),
          new Relative("^ED448$", "Ed25519"));

  private NearestAlgorithm() {}

  /** Returns the sentence that follows the refusal of an algorithm; AWS must have the type. */
  static String advice(String type, String algorithm) {
    String wanted = algorithm.toUpperCase(Locale.ROOT);
    for (Relative relative : RELATIVES) {
      wanted = relative.part().matcher(wanted).replaceAll(relative.inAws());
    }

    String prefix = type + " ";
    List<String> names =
        Services.namesWith(null).stream()
            .filter(name -> name.startsWith(prefix))
            .map(name -> name.substring(prefix.length()))
            .toList();
    return "The nearest name that AWS has is " + Spellings.nearest(wanted, names) + ".";
  }
}
