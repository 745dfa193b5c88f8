package io.hsmbridge.spi;

import static io.hsmbridge.engine.Mechanisms.ML_DSA;
import static io.hsmbridge.engine.Mechanisms.ML_DSA_EXTERNAL_MU;
import static io.hsmbridge.engine.Mechanisms.RSA_PKCS;

import io.hsmbridge.engine.Hash;
import io.hsmbridge.key.MldsaSet;
import java.util.List;
import java.util.function.Supplier;

/** The signature algorithms. */
final class SignatureServices {

  /** The longest digest that ECDSA signs as it is. */
  private static final int MAX_DIGEST = 64;

  /** The length of mu, the hash of a message that ML-DSA signs (FIPS 204, 6.2). */
  private static final int MU_BYTES = 64;

  static final List<ServiceRow> ROWS =
      List.of(
          rsa("NONEwithRSA", SignatureInput::message).inAws(),
          rsa(
                  "SHA1withRSA",
                  () -> SignatureInput.digestInfo(Hash.SHA1),
                  "1.2.840.113549.1.1.5",
                  "1.3.14.3.2.29")
              .inAws(),
          rsa(
                  "SHA224withRSA",
                  () -> SignatureInput.digestInfo(Hash.SHA224),
                  "1.2.840.113549.1.1.14")
              .inAws(),
          rsa(
                  "SHA256withRSA",
                  () -> SignatureInput.digestInfo(Hash.SHA256),
                  "1.2.840.113549.1.1.11")
              .inAws(),
          rsa(
                  "SHA384withRSA",
                  () -> SignatureInput.digestInfo(Hash.SHA384),
                  "1.2.840.113549.1.1.12")
              .inAws(),
          rsa(
                  "SHA512withRSA",
                  () -> SignatureInput.digestInfo(Hash.SHA512),
                  "1.2.840.113549.1.1.13")
              .inAws(),
          signature(
                  "RSASSA-PSS",
                  connection -> new PssSignature(connection, null),
                  "1.2.840.113549.1.1.10")
              .inAws(),
          pss("SHA1withRSA/PSS", Hash.SHA1).inAws(),
          pss("SHA224withRSA/PSS", Hash.SHA224).inAws(),
          pss("SHA256withRSA/PSS", Hash.SHA256).inAws(),
          pss("SHA384withRSA/PSS", Hash.SHA384).inAws(),
          pss("SHA512withRSA/PSS", Hash.SHA512).inAws(),
          pss("SHA1withRSAandMGF1", Hash.SHA1).inAws(),
          pss("SHA224withRSAandMGF1", Hash.SHA224).inAws(),
          pss("SHA256withRSAandMGF1", Hash.SHA256).inAws(),
          pss("SHA384withRSAandMGF1", Hash.SHA384).inAws(),
          pss("SHA512withRSAandMGF1", Hash.SHA512).inAws(),
          ecdsa("NONEwithECDSA", () -> SignatureInput.precomputedDigest(MAX_DIGEST)).inAws(),
          ecdsa("SHA1withECDSA", () -> SignatureInput.digest(Hash.SHA1), "1.2.840.10045.4.1")
              .inAws(),
          ecdsa("SHA224withECDSA", () -> SignatureInput.digest(Hash.SHA224), "1.2.840.10045.4.3.1")
              .inAws(),
          ecdsa("SHA256withECDSA", () -> SignatureInput.digest(Hash.SHA256), "1.2.840.10045.4.3.2")
              .inAws(),
          ecdsa("SHA384withECDSA", () -> SignatureInput.digest(Hash.SHA384), "1.2.840.10045.4.3.3")
              .inAws(),
          ecdsa("SHA512withECDSA", () -> SignatureInput.digest(Hash.SHA512), "1.2.840.10045.4.3.4")
              .inAws(),
          p1363("NONEwithECDSAinP1363Format", () -> SignatureInput.precomputedDigest(MAX_DIGEST))
              .notInAws("ecdsa-p1363"),
          p1363("SHA1withECDSAinP1363Format", () -> SignatureInput.digest(Hash.SHA1))
              .notInAws("ecdsa-p1363"),
          p1363("SHA224withECDSAinP1363Format", () -> SignatureInput.digest(Hash.SHA224))
              .notInAws("ecdsa-p1363"),
          p1363("SHA256withECDSAinP1363Format", () -> SignatureInput.digest(Hash.SHA256))
              .notInAws("ecdsa-p1363"),
          p1363("SHA384withECDSAinP1363Format", () -> SignatureInput.digest(Hash.SHA384))
              .notInAws("ecdsa-p1363"),
          p1363("SHA512withECDSAinP1363Format", () -> SignatureInput.digest(Hash.SHA512))
              .notInAws("ecdsa-p1363"),
          signature(
                  "Ed25519",
                  connection -> new EddsaSignature(connection, false),
                  "1.3.101.112",
                  "EdDSA")
              .inAws(),
          signature("Ed25519ph", connection -> new EddsaSignature(connection, true)).inAws(),
          mldsa("ML-DSA", ML_DSA, SignatureInput::message).inAws(),
          mldsa(MldsaSet.ML_DSA_44).inAws(),
          mldsa(MldsaSet.ML_DSA_65).inAws(),
          mldsa(MldsaSet.ML_DSA_87).inAws(),
          mldsa(
                  "ML-DSA-EXTERNAL-MU",
                  ML_DSA_EXTERNAL_MU,
                  () -> SignatureInput.precomputedDigest(MU_BYTES))
              .inAws());

  private SignatureServices() {}

  private static Algorithm rsa(
      String algorithm, Supplier<SignatureInput> input, String... aliases) {
    return signature(
        algorithm,
        connection -> new HsmSignature(connection, RSA_PKCS, input.get(), "RSA"),
        aliases);
  }

  private static Algorithm pss(String algorithm, Hash hash) {
    return signature(algorithm, connection -> new PssSignature(connection, hash));
  }

  private static Algorithm ecdsa(
      String algorithm, Supplier<SignatureInput> input, String... aliases) {
    return signature(
        algorithm, connection -> new EcdsaSignature(connection, input.get(), false), aliases);
  }

  private static Algorithm p1363(String algorithm, Supplier<SignatureInput> input) {
    return signature(algorithm, connection -> new EcdsaSignature(connection, input.get(), true));
  }

  /** With keys of any parameter set. */
  private static Algorithm mldsa(String algorithm, long mechanism, Supplier<SignatureInput> input) {
    return signature(
        algorithm,
        connection ->
            new HsmSignature(connection, mechanism, input.get(), MldsaSet.keyAlgorithms()));
  }

  private static Algorithm mldsa(MldsaSet set) {
    return signature(set.standardName, connection -> new MldsaSignature(connection, set), set.oid);
  }

  private static Algorithm signature(
      String algorithm, Algorithm.Factory factory, String... aliases) {
    return Algorithm.of("Signature", algorithm, factory, aliases);
  }
}
