package io.hsmbridge.text;

import java.util.Set;

/**
 * The values that work for the attributes of keys, for messages. It names only constants that AWS's
 * jar is known to have, so that a program that follows it also compiles for production.
 */
public final class AttributeValues {

  /** The advice for {@code EC_PARAMS}. */
  public static final String CURVES =
      " Use EcParams.EC_CURVE_PRIME256 (secp256r1), EcParams.EC_CURVE_PRIME384 (secp384r1),"
          + " EcParams.EC_CURVE_SECP521 (secp521r1) or EcParams.EC_CURVE_SECP256 (secp256k1).";

  private static final Set<String> RSA_NUMBERS =
      Set.of(
          "MODULUS",
          "PUBLIC_EXPONENT",
          "PRIVATE_EXPONENT",
          "PRIME_P",
          "PRIME_Q",
          "PRIME_EXPONENT_P",
          "PRIME_EXPONENT_Q",
          "CRT_COEFFICIENT");

  private AttributeValues() {}

  /**
   * Returns whether the bytes of the {@code KeyAttribute} with this name are a big-endian number.
   */
  public static boolean isRsaNumber(String attribute) {
    return RSA_NUMBERS.contains(attribute);
  }

  /**
   * Returns a sentence to append to a message, with its leading space, for the name of a {@code
   * KeyAttribute}; empty if the attribute's type says all.
   */
  public static String advice(String attribute) {
    return switch (attribute) {
      case "EC_PARAMS" -> CURVES;
      case "KEY_TYPE" ->
          " Use KeyType.AES, KeyType.DESEDE, KeyType.GENERIC_SECRET, KeyType.RSA, KeyType.EC or"
              + " KeyType.MLDSA.";
      case "OBJECT_CLASS" ->
          " Use ObjectClassType.SECRET_KEY, ObjectClassType.PRIVATE_KEY or"
              + " ObjectClassType.PUBLIC_KEY.";
      case "MLDSA_ALGORITHM" ->
          " Use MldsaAlgorithm.MlDsa44, MldsaAlgorithm.MlDsa65 or MldsaAlgorithm.MlDsa87, of the"
              + " package com.amazonaws.cloudhsm.jce.jni.";
      case "SIZE" ->
          " Use a number of bits: for AES 128, 192 or 256, for DESede 192, and for a generic secret a"
              + " multiple of 8.";
      case "MODULUS_BITS" -> " Use a number of bits, such as 2048, 3072 or 4096.";
      case "PUBLIC_EXPONENT" -> " The usual one is BigInteger.valueOf(65537).toByteArray().";
      case "EC_POINT" -> " Use getW() of the ECPublicKey.";
      default -> isRsaNumber(attribute) ? " Use toByteArray() of the BigInteger." : "";
    };
  }
}
