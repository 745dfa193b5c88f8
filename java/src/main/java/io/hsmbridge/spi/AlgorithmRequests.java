package io.hsmbridge.spi;

import io.hsmbridge.caller.ServiceRequest;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Work;
import io.hsmbridge.software.Software;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A program's calls of {@code getInstance}, as far as the report needs them. */
final class AlgorithmRequests {

  /** Libraries ask any provider for the other types, such as certificates, and then the JDK. */
  private static final Set<String> WORK_OF_AN_HSM =
      Set.of(
          "Cipher",
          "KeyAgreement",
          "KeyFactory",
          "KeyGenerator",
          "KeyPairGenerator",
          "Mac",
          "MessageDigest",
          "SecretKeyFactory",
          "Signature");

  private static final Pattern KIND_OF_KEY =
      Pattern.compile("RSA|EC(?=DSA|DH|$)|^ED|^ML|^X|^PB|DSA|^DH|^DIFFIE");

  private AlgorithmRequests() {}

  /** Returns a number that is equal for the algorithms of a type for the same kind of key. */
  static long family(String type, String algorithm) {
    Matcher named = KIND_OF_KEY.matcher(algorithm.toUpperCase(Locale.ROOT));
    String kind = named.find() ? named.group() : "secret";
    return Integer.toUnsignedLong((type + kind).hashCode());
  }

  /** Records a refusal if the program asks this provider for what only other providers have. */
  static void lacks(Connection connection, String type, String algorithm) {
    // Cipher also asks for parts of a transformation, such as AES/GCM and AES//NoPadding.
    boolean isPart = type.equals("Cipher") && algorithm.matches("[^/]*//?[^/]*");
    if (WORK_OF_AN_HSM.contains(type)
        && !isPart
        && ServiceRequest.hasProgramNamedProvider()
        && Software.has(type, algorithm)) {
      refuse(connection, type, algorithm);
    }
  }

  /** Records that the program needs an algorithm that the HSM lacks. */
  static void refuse(Connection connection, String type, String algorithm) {
    long family = family(type, algorithm);
    connection
        .observer()
        .refused("unsupported-algorithm", algorithm, new Work("getInstance", family));
    connection.observer().askedForAlgorithm(family);
  }
}
