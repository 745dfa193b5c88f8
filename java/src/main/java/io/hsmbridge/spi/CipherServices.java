package io.hsmbridge.spi;

import static io.hsmbridge.engine.Mechanisms.AES_CBC;
import static io.hsmbridge.engine.Mechanisms.AES_CBC_PAD;
import static io.hsmbridge.engine.Mechanisms.AES_CTR;
import static io.hsmbridge.engine.Mechanisms.AES_ECB;
import static io.hsmbridge.engine.Mechanisms.AES_ECB_PAD;
import static io.hsmbridge.engine.Mechanisms.CLOUDHSM_AES_GCM;
import static io.hsmbridge.engine.Mechanisms.CLOUDHSM_AES_KEY_WRAP_NO_PAD;
import static io.hsmbridge.engine.Mechanisms.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD;
import static io.hsmbridge.engine.Mechanisms.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD;
import static io.hsmbridge.engine.Mechanisms.DES3_CBC;
import static io.hsmbridge.engine.Mechanisms.DES3_CBC_PAD;
import static io.hsmbridge.engine.Mechanisms.DES3_ECB;
import static io.hsmbridge.engine.Mechanisms.DES3_ECB_PAD;
import static io.hsmbridge.engine.Mechanisms.RSA_AES_KEY_WRAP;
import static io.hsmbridge.engine.Mechanisms.RSA_PKCS;
import static io.hsmbridge.engine.Mechanisms.RSA_PKCS_OAEP;
import static io.hsmbridge.engine.Mechanisms.RSA_X_509;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Hash;
import io.hsmbridge.finding.Refusal;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.crypto.spec.PSource;

/**
 * The ciphers. Every transformation is a service of its own, because {@code AES} alone would
 * promise modes that the HSM does not have. Source: the AWS CloudHSM user guide, page
 * "java-lib-supported_5". A name without a mode has the same meaning as in the JDK.
 */
final class CipherServices {

  /** AES in GCM mode with keys of 128, 192 and 256 bits. */
  static final String[] GCM_NAMES = {
    "2.16.840.1.101.3.4.1.6", "2.16.840.1.101.3.4.1.26", "2.16.840.1.101.3.4.1.46"
  };

  static final List<ServiceRow> ROWS =
      List.of(
          block(
                  "AES/CBC/NoPadding",
                  BlockMode.CBC,
                  AES_CBC,
                  AES_CBC,
                  Transformation.DATA_AND_UNWRAP)
              .inAws(),
          block("AES/CBC/PKCS5Padding", BlockMode.CBC, AES_CBC, AES_CBC_PAD, Transformation.DATA)
              .inAws(),
          block("AES/ECB/NoPadding", BlockMode.ECB, AES_ECB, AES_ECB, Transformation.DATA).inAws(),
          block(
                  "AES/ECB/PKCS5Padding",
                  BlockMode.ECB,
                  AES_ECB,
                  AES_ECB_PAD,
                  Transformation.DATA,
                  "AES")
              .inAws(),
          block("AES/CTR/NoPadding", BlockMode.CTR, AES_CTR, AES_CTR, Transformation.DATA).inAws(),
          cipher(
                  "AES/GCM/NoPadding",
                  "AES",
                  CLOUDHSM_AES_GCM,
                  Transformation.ALL,
                  GcmCipher::new,
                  GCM_NAMES)
              .inAws(),
          block("DESede/CBC/NoPadding", BlockMode.CBC, DES3_CBC, DES3_CBC, Transformation.DATA)
              .inAws(),
          block(
                  "DESede/CBC/PKCS5Padding",
                  BlockMode.CBC,
                  DES3_CBC,
                  DES3_CBC_PAD,
                  Transformation.DATA)
              .inAws(),
          block("DESede/ECB/NoPadding", BlockMode.ECB, DES3_ECB, DES3_ECB, Transformation.DATA)
              .inAws(),
          block(
                  "DESede/ECB/PKCS5Padding",
                  BlockMode.ECB,
                  DES3_ECB,
                  DES3_ECB_PAD,
                  Transformation.DATA,
                  "DESede",
                  "TripleDES")
              .inAws(),
          cipher(
                  "AESWrap/ECB/NoPadding",
                  "AES",
                  CLOUDHSM_AES_KEY_WRAP_NO_PAD,
                  Transformation.KEYS,
                  AesWrapCipher::new,
                  "AESWrap",
                  "2.16.840.1.101.3.4.1.5",
                  "2.16.840.1.101.3.4.1.25",
                  "2.16.840.1.101.3.4.1.45")
              .inAws(),
          cipher(
                  "AESWrap/ECB/PKCS5Padding",
                  "AES",
                  CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD,
                  Transformation.KEYS,
                  AesWrapCipher::new)
              .inAws(),
          cipher(
                  "AESWrap/ECB/ZeroPadding",
                  "AES",
                  CLOUDHSM_AES_KEY_WRAP_ZERO_PAD,
                  Transformation.KEYS,
                  AesWrapCipher::new,
                  "2.16.840.1.101.3.4.1.8",
                  "2.16.840.1.101.3.4.1.28",
                  "2.16.840.1.101.3.4.1.48")
              .inAws(),
          cipher(
                  "RSA/ECB/NoPadding",
                  "RSA",
                  RSA_X_509,
                  Transformation.DATA,
                  CipherServices::plainRsa)
              .inAws(),
          cipher(
                  "RSA/ECB/PKCS1Padding",
                  "RSA",
                  RSA_PKCS,
                  Transformation.ALL,
                  CipherServices::plainRsa,
                  "RSA")
              .inAws(),
          rsa("RSA/ECB/OAEPPadding", Hash.SHA1).inAws(),
          rsa("RSA/ECB/OAEPWithSHA-1ANDMGF1Padding", Hash.SHA1).inAws(),
          rsa("RSA/ECB/OAEPWithSHA-224ANDMGF1Padding", Hash.SHA224).inAws(),
          rsa("RSA/ECB/OAEPWithSHA-256ANDMGF1Padding", Hash.SHA256).inAws(),
          rsa("RSA/ECB/OAEPWithSHA-384ANDMGF1Padding", Hash.SHA384).inAws(),
          rsa("RSA/ECB/OAEPWithSHA-512ANDMGF1Padding", Hash.SHA512).inAws(),
          rsa("RSAAESWrap/ECB/OAEPPadding", Hash.SHA1).inAws(),
          rsa("RSAAESWrap/ECB/OAEPWithSHA-1ANDMGF1Padding", Hash.SHA1).inAws(),
          rsa("RSAAESWrap/ECB/OAEPWithSHA-224ANDMGF1Padding", Hash.SHA224).inAws(),
          rsa("RSAAESWrap/ECB/OAEPWithSHA-256ANDMGF1Padding", Hash.SHA256).inAws(),
          rsa("RSAAESWrap/ECB/OAEPWithSHA-384ANDMGF1Padding", Hash.SHA384).inAws(),
          rsa("RSAAESWrap/ECB/OAEPWithSHA-512ANDMGF1Padding", Hash.SHA512).inAws());

  /** Creates a cipher for one transformation. */
  private interface Factory {
    HsmCipher create(Connection connection, Transformation transformation);
  }

  private CipherServices() {}

  /**
   * Lists the modes of an algorithm such as {@code AES}, or the paddings of a mode such as {@code
   * AES/CBC}.
   */
  static List<String> partsAfter(String start) {
    String prefix = start + "/";
    return ROWS.stream()
        .map(row -> row.algorithm().name())
        .filter(name -> name.regionMatches(true, 0, prefix, 0, prefix.length()))
        .map(name -> name.substring(prefix.length()).split("/")[0])
        .distinct()
        .toList();
  }

  /** Returns whether {@code Cipher} will find a transformation's short name, and its mode. */
  static boolean lacksOnlyPadding(String transformation) {
    return algorithmOf(transformation).isPresent() && missingMode(transformation).isEmpty();
  }

  /**
   * Returns the refusal of a transformation whose short name the HSM has, but not with its mode.
   */
  static Optional<NoSuchAlgorithmException> missingMode(String transformation) {
    return algorithmOf(transformation)
        .flatMap(algorithm -> missingMode(algorithm, transformation.split("/", -1)[1]));
  }

  /** Returns the refusal of a mode that an algorithm such as {@code AES} lacks. */
  static Optional<NoSuchAlgorithmException> missingMode(String algorithm, String mode) {
    if (!partsAfter(algorithm + "/" + mode).isEmpty()) {
      return Optional.empty();
    }
    String modes = String.join(", ", partsAfter(algorithm));
    String why = algorithm + " has no mode " + mode + " in the HSM. Use one of: " + modes + ".";
    return Optional.of(Refusal.ofLookUp(new NoSuchAlgorithmException(why)));
  }

  /** Returns AWS's word for the short name that a transformation begins with, if the HSM has it. */
  private static Optional<String> algorithmOf(String transformation) {
    String shortName = transformation.substring(0, Math.max(0, transformation.indexOf('/')));
    return ROWS.stream()
        .map(ServiceRow::algorithm)
        .filter(cipher -> cipher.aliases().stream().anyMatch(shortName::equalsIgnoreCase))
        .map(cipher -> cipher.name().split("/")[0])
        .findFirst();
  }

  private static Algorithm block(
      String name,
      BlockMode mode,
      long mechanism,
      long finalMechanism,
      Set<Integer> modes,
      String... aliases) {
    return cipher(
        name,
        name.substring(0, name.indexOf('/')),
        mechanism,
        modes,
        (connection, transformation) ->
            new BlockCipher(connection, transformation, mode, finalMechanism),
        aliases);
  }

  private static HsmCipher plainRsa(Connection connection, Transformation transformation) {
    return new RsaCipher(connection, transformation, null, false);
  }

  /** The hash is also spelt without its hyphen, as in SunJCE. */
  private static Algorithm rsa(String name, Hash hash) {
    boolean wraps = name.startsWith("RSAAESWrap");
    boolean anyHash = name.endsWith("OAEPPadding");
    Oaep standard = new Oaep(hash, hash, PSource.PSpecified.DEFAULT);
    String[] aliases = anyHash ? new String[0] : new String[] {name.replace("SHA-", "SHA")};
    return cipher(
        name,
        "RSA",
        wraps ? RSA_AES_KEY_WRAP : RSA_PKCS_OAEP,
        wraps ? Transformation.KEYS : Transformation.ALL,
        (connection, transformation) ->
            new RsaCipher(connection, transformation, standard, anyHash),
        aliases);
  }

  private static Algorithm cipher(
      String name,
      String keyAlgorithm,
      long mechanism,
      Set<Integer> modes,
      Factory factory,
      String... aliases) {
    Transformation transformation = new Transformation(name, keyAlgorithm, mechanism, modes);
    return Algorithm.of(
        "Cipher", name, connection -> factory.create(connection, transformation), aliases);
  }
}
