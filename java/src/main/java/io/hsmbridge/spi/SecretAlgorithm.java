package io.hsmbridge.spi;

import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.AttributeValues;
import java.security.InvalidAlgorithmParameterException;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;

/** The algorithms of secret keys, with their numbers in the engine and the lengths of keys. */
enum SecretAlgorithm {
  AES("AES", Attributes.TYPE_AES, Mechanisms.AES_KEY_GEN, 0, 256),
  DESEDE("DESede", Attributes.TYPE_DES3, Mechanisms.DES3_KEY_GEN, 192, 192, "TripleDES"),
  GENERIC_SECRET("GenericSecret", 0, 256, "Generic"),
  HMAC_SHA1("HmacSHA1", 160, 160),
  HMAC_SHA224("HmacSHA224", 224, 224),
  HMAC_SHA256("HmacSHA256", 256, 256),
  HMAC_SHA384("HmacSHA384", 384, 384),
  HMAC_SHA512("HmacSHA512", 512, 512);

  /** Triple DES without its parity bits. */
  private static final int DESEDE_EFFECTIVE_BITS = 168;

  final String standardName;
  final long keyType;
  final long generation;
  final int defaultBits;
  private final int naturalBits;
  private final String[] aliases;

  SecretAlgorithm(String standardName, int naturalBits, int defaultBits, String... aliases) {
    this(
        standardName,
        Attributes.TYPE_GENERIC_SECRET,
        Mechanisms.GENERIC_SECRET_KEY_GEN,
        naturalBits,
        defaultBits,
        aliases);
  }

  SecretAlgorithm(
      String standardName,
      long keyType,
      long generation,
      int naturalBits,
      int defaultBits,
      String... aliases) {
    this.standardName = standardName;
    this.keyType = keyType;
    this.generation = generation;
    this.naturalBits = naturalBits;
    this.defaultBits = defaultBits;
    this.aliases = aliases;
  }

  /** Finds an algorithm by its name, in any letter case. */
  static Optional<SecretAlgorithm> ofName(String name) {
    return Arrays.stream(values())
        .filter(
            one ->
                one.standardName.equalsIgnoreCase(name)
                    || Arrays.stream(one.aliases).anyMatch(alias -> alias.equalsIgnoreCase(name)))
        .findFirst();
  }

  /** Returns the length of a key in bits with parity, which callers may leave out for DESede. */
  long bits(long requested) {
    return this == DESEDE && requested == DESEDE_EFFECTIVE_BITS ? naturalBits : requested;
  }

  /**
   * Adds the key type and the natural length, if any, to a template. Throws for another type or a
   * missing length.
   */
  void complete(Map<String, Object> template) throws InvalidAlgorithmParameterException {
    AttributeTemplates.putExpected(template, Attributes.KEY_TYPE, keyType);
    Object bytes = template.get(Attributes.VALUE_LEN);
    if (bytes == null && naturalBits == 0) {
      throw Refusal.attach(
          "refused-attribute",
          "SIZE",
          new InvalidAlgorithmParameterException(
              "The attributes of a new "
                  + standardName
                  + " key lack SIZE, its length in bits."
                  + AttributeValues.advice("SIZE")));
    }
    long bits = bytes == null ? naturalBits : bits((Long) bytes * Byte.SIZE);
    template.put(Attributes.VALUE_LEN, bits / Byte.SIZE);
  }
}
