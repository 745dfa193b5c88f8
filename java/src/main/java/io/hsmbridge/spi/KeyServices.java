package io.hsmbridge.spi;

import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.key.MldsaSet;
import java.util.List;
import java.util.stream.Stream;

/** Key generators, key factories, key agreements and the keystore. */
final class KeyServices {

  private static final String[] RSA_NAMES = {"1.2.840.113549.1.1", "1.2.840.113549.1.1.1"};
  static final String[] EC_NAMES = {"EllipticCurve", "1.2.840.10045.2.1"};
  private static final String[] ED25519_NAMES = {"EdDSA", "1.3.101.112"};

  static final List<ServiceRow> AGREEMENTS =
      List.of(
          // AWS has it behind a switch of configure-jce, which the engine applies.
          agreement("ECDH", Mechanisms.KDF_NULL).inAws(),
          // The second identifier is for the cofactor mode, which is the same, since all curves
          // have the cofactor 1.
          agreement(
                  "ECDHwithX963SHA1KDF",
                  Mechanisms.KDF_SHA1,
                  "1.3.133.16.840.63.0.2",
                  "1.3.133.16.840.63.0.3")
              .inAws(),
          agreement(
                  "ECDHwithX963SHA224KDF",
                  Mechanisms.KDF_SHA224,
                  "1.3.132.1.11.0",
                  "1.3.132.1.14.0")
              .inAws(),
          agreement(
                  "ECDHwithX963SHA256KDF",
                  Mechanisms.KDF_SHA256,
                  "1.3.132.1.11.1",
                  "1.3.132.1.14.1")
              .inAws(),
          agreement(
                  "ECDHwithX963SHA384KDF",
                  Mechanisms.KDF_SHA384,
                  "1.3.132.1.11.2",
                  "1.3.132.1.14.2")
              .inAws(),
          agreement(
                  "ECDHwithX963SHA512KDF",
                  Mechanisms.KDF_SHA512,
                  "1.3.132.1.11.3",
                  "1.3.132.1.14.3")
              .inAws());

  static final List<ServiceRow> ROWS =
      List.of(
          generator(SecretAlgorithm.AES, "2.16.840.1.101.3.4.1").inAws(),
          generator(SecretAlgorithm.DESEDE, "TripleDES").inAws(),
          generator(SecretAlgorithm.GENERIC_SECRET).inAws(),
          generator(SecretAlgorithm.HMAC_SHA1, "1.2.840.113549.2.7").inAws(),
          generator(SecretAlgorithm.HMAC_SHA224, "1.2.840.113549.2.8").inAws(),
          generator(SecretAlgorithm.HMAC_SHA256, "1.2.840.113549.2.9").inAws(),
          generator(SecretAlgorithm.HMAC_SHA384, "1.2.840.113549.2.10").inAws(),
          generator(SecretAlgorithm.HMAC_SHA512, "1.2.840.113549.2.11").inAws(),
          Algorithm.of("KeyPairGenerator", "RSA", RsaKeyPairGenerator::new, RSA_NAMES).inAws(),
          Algorithm.of("KeyPairGenerator", "EC", EcKeyPairGenerator::new, EC_NAMES).inAws(),
          Algorithm.of("KeyPairGenerator", "Ed25519", Ed25519KeyPairGenerator::new, ED25519_NAMES)
              .inAws(),
          Algorithm.of(
                  "KeyPairGenerator",
                  "ML-DSA",
                  connection -> new MldsaKeyPairGenerator(connection, null))
              .inAws(),
          mldsaPair(MldsaSet.ML_DSA_44).notInAws("ml-dsa-set-names"),
          mldsaPair(MldsaSet.ML_DSA_65).notInAws("ml-dsa-set-names"),
          mldsaPair(MldsaSet.ML_DSA_87).notInAws("ml-dsa-set-names"),
          factory(SecretAlgorithm.AES, "2.16.840.1.101.3.4.1").inAws(),
          factory(SecretAlgorithm.DESEDE, "TripleDES").inAws(),
          factory(SecretAlgorithm.GENERIC_SECRET).inAws(),
          factory(SecretAlgorithm.HMAC_SHA1).inAws(),
          factory(SecretAlgorithm.HMAC_SHA224).inAws(),
          factory(SecretAlgorithm.HMAC_SHA256).inAws(),
          factory(SecretAlgorithm.HMAC_SHA384).inAws(),
          factory(SecretAlgorithm.HMAC_SHA512).inAws(),
          factory("RSA", new RsaKeyEncoder(), RSA_NAMES).inAws(),
          factory("EC", new EcKeyEncoder(), ecFactoryNames()).inAws(),
          factory("Ed25519", KeyEncoder.EDWARDS, ED25519_NAMES).inAws(),
          factory("ML-DSA", KeyEncoder.MLDSA).inAws(),
          factory(MldsaSet.ML_DSA_44.standardName, KeyEncoder.MLDSA, MldsaSet.ML_DSA_44.oid)
              .notInAws("ml-dsa-set-names"),
          factory(MldsaSet.ML_DSA_65.standardName, KeyEncoder.MLDSA, MldsaSet.ML_DSA_65.oid)
              .notInAws("ml-dsa-set-names"),
          factory(MldsaSet.ML_DSA_87.standardName, KeyEncoder.MLDSA, MldsaSet.ML_DSA_87.oid)
              .notInAws("ml-dsa-set-names"),
          Algorithm.of("KeyStore", "CloudHSM", HsmKeyStoreSpi::new).inAws());

  private KeyServices() {}

  /**
   * Adds the identifiers of key agreements, by which BouncyCastle's CMS asks for the factory of the
   * sender's key.
   */
  private static String[] ecFactoryNames() {
    Stream<String> agreements =
        AGREEMENTS.stream()
            .flatMap(row -> row.algorithm().aliases().stream())
            .filter(alias -> !alias.startsWith("OID."));
    return Stream.concat(Stream.of(EC_NAMES), agreements).toArray(String[]::new);
  }

  private static Algorithm agreement(String algorithm, long kdf, String... aliases) {
    return Algorithm.of(
        "KeyAgreement", algorithm, connection -> new HsmKeyAgreement(connection, kdf), aliases);
  }

  private static Algorithm generator(SecretAlgorithm type, String... aliases) {
    return Algorithm.of(
        "KeyGenerator",
        type.standardName,
        connection -> new HsmKeyGenerator(connection, type),
        aliases);
  }

  private static Algorithm factory(SecretAlgorithm type, String... aliases) {
    return Algorithm.of(
        "SecretKeyFactory",
        type.standardName,
        connection -> new HsmSecretKeyFactory(connection, type),
        aliases);
  }

  private static Algorithm mldsaPair(MldsaSet set) {
    return Algorithm.of(
        "KeyPairGenerator",
        set.standardName,
        connection -> new MldsaKeyPairGenerator(connection, set),
        set.oid);
  }

  private static Algorithm factory(String algorithm, KeyEncoder encoder, String... aliases) {
    return Algorithm.of(
        "KeyFactory", algorithm, connection -> new HsmKeyFactory(connection, encoder), aliases);
  }
}
