package io.hsmbridge.engine;

import io.hsmbridge.finding.Refusal;
import io.hsmbridge.software.Software;
import java.security.InvalidAlgorithmParameterException;
import java.security.MessageDigest;
import java.security.spec.MGF1ParameterSpec;
import java.util.HexFormat;

/** Hash functions, which are computed in software, and their numbers in the HSM's mechanisms. */
public enum Hash {
  SHA1("SHA-1", 20, Mechanisms.SHA_1, Mechanisms.SHA_1_HMAC, "3021300906052b0e03021a05000414"),
  SHA224(
      "SHA-224",
      28,
      Mechanisms.SHA224,
      Mechanisms.SHA224_HMAC,
      "302d300d06096086480165030402040500041c"),
  SHA256(
      "SHA-256",
      32,
      Mechanisms.SHA256,
      Mechanisms.SHA256_HMAC,
      "3031300d060960864801650304020105000420"),
  SHA384(
      "SHA-384",
      48,
      Mechanisms.SHA384,
      Mechanisms.SHA384_HMAC,
      "3041300d060960864801650304020205000430"),
  SHA512(
      "SHA-512",
      64,
      Mechanisms.SHA512,
      Mechanisms.SHA512_HMAC,
      "3051300d060960864801650304020305000440");

  public final String standardName;

  /** Length of a digest in bytes. */
  public final int size;

  /** The {@code CKM_} number, as parameters of mechanisms name the hash. */
  public final long mechanism;

  /** The {@code CKM_} number of HMAC with the hash. */
  public final long hmac;

  public final MGF1ParameterSpec mgf1;

  /** The DER that precedes a digest in a DigestInfo (RFC 8017, 9.2). */
  public final byte[] digestInfoPrefix;

  Hash(String standardName, int size, long mechanism, long hmac, String digestInfoPrefix) {
    this.standardName = standardName;
    this.size = size;
    this.mechanism = mechanism;
    this.hmac = hmac;
    this.mgf1 = new MGF1ParameterSpec(standardName);
    this.digestInfoPrefix = HexFormat.of().parseHex(digestInfoPrefix);
  }

  /**
   * Finds a hash by its name in parameters, with or without the hyphen, in any case; throws if the
   * HSM lacks it.
   */
  public static Hash require(String name) throws InvalidAlgorithmParameterException {
    for (Hash hash : values()) {
      if (hash.standardName.equalsIgnoreCase(name) || hash.name().equalsIgnoreCase(name)) {
        return hash;
      }
    }
    throw Refusal.attach(
        "unsupported-algorithm",
        String.valueOf(name),
        new InvalidAlgorithmParameterException(
            "The HSM has no hash "
                + name
                + ". It has SHA-1, SHA-224, SHA-256, SHA-384 and SHA-512."));
  }

  /** Returns another provider's digest, never one of this provider. */
  public MessageDigest newDigest() {
    return Software.digest(standardName);
  }
}
