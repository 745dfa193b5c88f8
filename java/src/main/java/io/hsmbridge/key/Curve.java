package io.hsmbridge.key;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.software.Software;
import java.io.IOException;
import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.InvalidKeySpecException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The named curves of the HSM (SEC 2); the JDK has their domain parameters. */
public enum Curve {
  P224("secp224r1", 224, "P-224", "NIST P-224", "1.3.132.0.33"),
  P256(
      "secp256r1",
      256,
      "P-256",
      "NIST P-256",
      "prime256v1",
      "X9.62 prime256v1",
      "1.2.840.10045.3.1.7"),
  P384("secp384r1", 384, "P-384", "NIST P-384", "1.3.132.0.34"),
  P521("secp521r1", 521, "P-521", "NIST P-521", "1.3.132.0.35"),
  K256("secp256k1", 256, "1.3.132.0.10");

  /** The object identifier id-ecPublicKey in DER. */
  private static final String EC_PUBLIC_KEY = "06072a8648ce3d0201";

  private final String standardName;
  private final int bits;
  private final List<String> aliases;
  private volatile AlgorithmParameters parameters;

  Curve(String standardName, int bits, String... aliases) {
    this.standardName = standardName;
    this.bits = bits;
    this.aliases = List.of(aliases);
  }

  /**
   * Finds a curve by its name in SEC 2, NIST or X9.62, in any letter case, or by its object
   * identifier.
   */
  public static Optional<Curve> ofName(String name) {
    return first(
        c ->
            c.standardName.equalsIgnoreCase(name)
                || c.aliases.stream().anyMatch(name::equalsIgnoreCase));
  }

  /** Finds the NIST curve with this field size. */
  public static Optional<Curve> ofSize(int bits) {
    return first(c -> c.bits == bits);
  }

  /** Finds a curve by its domain parameters, from any provider. */
  public static Optional<Curve> ofParameters(ECParameterSpec spec) {
    return first(
        c ->
            c.parameters().getCurve().equals(spec.getCurve())
                && c.parameters().getGenerator().equals(spec.getGenerator())
                && c.parameters().getOrder().equals(spec.getOrder())
                && c.parameters().getCofactor() == spec.getCofactor());
  }

  /**
   * Returns the message for a curve that the HSM lacks; the description follows the word "curve".
   */
  public static String unknown(String description) {
    String names =
        Arrays.stream(values()).map(c -> c.standardName).collect(Collectors.joining(", "));
    return "The HSM has no curve " + description + ". It has " + names + ".";
  }

  /** Finds a curve by its object identifier in DER, as in {@code EC_PARAMS}. */
  public static Optional<Curve> ofEncoding(byte[] oid) {
    return first(c -> Arrays.equals(c.der(), oid));
  }

  public static Curve ofDer(byte[] oid) {
    return ofEncoding(oid)
        .orElseThrow(
            () ->
                Refusal.malfunction(
                    new InternalException(
                        "The engine named a curve that the provider does not know.", null)));
  }

  /** Returns the DER object identifier that names the curve. */
  public byte[] der() {
    try {
      return jdkParameters().getEncoded();
    } catch (IOException e) {
      throw missingInJdk(e);
    }
  }

  public ECParameterSpec parameters() {
    try {
      return jdkParameters().getParameterSpec(ECParameterSpec.class);
    } catch (GeneralSecurityException e) {
      throw missingInJdk(e);
    }
  }

  /**
   * Reads the end of a SubjectPublicKeyInfo with an uncompressed point, as the engine writes it: x,
   * y.
   */
  public ECPoint point(byte[] info) {
    int size = (bits + 7) / 8;
    int y = info.length - size;
    return new ECPoint(new BigInteger(1, info, y - size, size), new BigInteger(1, info, y, size));
  }

  /**
   * Encodes a point as a SubjectPublicKeyInfo (RFC 5480), uncompressed and without checking that it
   * is on the curve. The factories of other providers may write the curve's parameters instead of
   * its name.
   */
  public byte[] publicKey(ECPoint point) throws InvalidKeySpecException {
    if (!fits(point.getAffineX()) || !fits(point.getAffineY())) {
      throw Refusal.ofAnyProvider(
          new InvalidKeySpecException(
              "EC_POINT: a coordinate does not fit the field of " + standardName + "."));
    }
    String coordinate = "%0" + (bits + 7) / 8 * 2 + "x";
    String key =
        String.format("0004" + coordinate + coordinate, point.getAffineX(), point.getAffineY());
    String algorithm = EC_PUBLIC_KEY + HexFormat.of().formatHex(der());
    return HexFormat.of().parseHex(element("30", element("30", algorithm) + element("03", key)));
  }

  /** Encodes less than 256 bytes in DER; arguments and result are hexadecimal. */
  private static String element(String tag, String content) {
    int length = content.length() / 2;
    return tag + (length < 0x80 ? "" : "81") + HexFormat.of().toHexDigits((byte) length) + content;
  }

  private boolean fits(BigInteger coordinate) {
    return coordinate != null && coordinate.signum() >= 0 && coordinate.bitLength() <= bits;
  }

  private AlgorithmParameters jdkParameters() {
    if (parameters == null) {
      try {
        AlgorithmParameters named = Software.parameters("EC");
        named.init(new ECGenParameterSpec(standardName));
        parameters = named;
      } catch (GeneralSecurityException e) {
        throw missingInJdk(e);
      }
    }
    return parameters;
  }

  private InternalException missingInJdk(Exception cause) {
    return new InternalException("This JDK does not know the curve " + standardName + ".", cause);
  }

  private static Optional<Curve> first(Predicate<Curve> condition) {
    return Arrays.stream(values()).filter(condition).findFirst();
  }
}
