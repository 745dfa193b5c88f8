package io.hsmbridge.locate;

import io.hsmbridge.text.Text;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Converts private keys as OpenSSL writes them into PKCS#8 (RFC 5958), the only form that the JDK
 * reads.
 */
final class PemKey {

  private static final int SEQUENCE = 0x30;
  private static final int OCTET_STRING = 0x04;
  private static final int PARAMETERS = 0xA0;

  private static final byte[] VERSION = hex("020100");
  private static final byte[] RSA = hex("300d06092a864886f70d0101010500");
  private static final byte[] EC = hex("06072a8648ce3d0201");

  private PemKey() {}

  /**
   * Converts the body of a PEM block to DER; the label is the text before {@code PRIVATE KEY}.
   * Throws IllegalArgumentException if the key is encrypted, damaged, or of another kind.
   */
  static byte[] pkcs8(String label, String body) {
    byte[] der = Text.base64(body);
    return switch (label) {
      case "" -> der;
      case "RSA " -> element(SEQUENCE, VERSION, RSA, element(OCTET_STRING, der));
      case "EC " ->
          element(SEQUENCE, VERSION, element(SEQUENCE, EC, curve(der)), element(OCTET_STRING, der));
      default -> throw new IllegalArgumentException("it is of another kind");
    };
  }

  /** Finds the curve in an ECPrivateKey (RFC 5915, 3), after the version and the private number. */
  private static byte[] curve(byte[] der) {
    int number = (der.length > 0x82 ? 3 : 2) + VERSION.length;
    int curve = number + 2 + (number + 1 < der.length ? der[number + 1] : 0);
    if (curve < 0
        || curve + 1 >= der.length
        || (der[curve] & 0xff) != PARAMETERS
        || der[curve + 1] < 0) {
      throw new IllegalArgumentException("it names no curve");
    }
    return Arrays.copyOfRange(der, curve + 2, curve + 2 + der[curve + 1]);
  }

  /** Returns DER's tag and length, for less than 64 KiB. */
  private static byte[] header(int tag, int length) {
    if (length < 0x80) {
      return hex("%02x%02x".formatted(tag, length));
    }
    if (length < 0x100) {
      return hex("%02x81%02x".formatted(tag, length));
    }
    return hex("%02x82%04x".formatted(tag, length));
  }

  private static byte[] element(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    byte[] header = header(tag, length);
    ByteBuffer whole = ByteBuffer.allocate(header.length + length).put(header);
    Arrays.stream(parts).forEach(whole::put);
    return whole.array();
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }
}
