package io.hsmbridge.text;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;

/**
 * Reads text from files, properties and variables as people save and type it, as {@code
 * bridge/text.py} does.
 */
public final class Text {

  private static final String MARK = "\uFEFF";

  private static final int MAX_BYTES = 1 << 20;

  private Text() {}

  /**
   * Reads a stream to its end, up to the limit for the provider's files, also from a device.
   *
   * @throws IOException with a clause if it is longer
   */
  public static byte[] read(InputStream stream) throws IOException {
    return read(stream, MAX_BYTES);
  }

  /**
   * Reads a stream to its end.
   *
   * @throws IOException with a clause if it has more bytes than the limit
   */
  public static byte[] read(InputStream stream, int limit) throws IOException {
    byte[] content = stream.readNBytes(limit + 1);
    if (content.length > limit) {
      throw new IOException("it is longer than " + limit + " bytes");
    }
    return content;
  }

  /**
   * Decodes UTF-8 with or without a byte-order mark, or UTF-16 with one, as Windows saves it.
   *
   * @throws IOException with a clause if it is not such a text
   */
  public static String decode(byte[] data) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(data);
    CharBuffer out = CharBuffer.allocate(data.length);
    if (charset(data).newDecoder().decode(in, out, true).isError()) {
      int at = in.position();
      throw new IOException(
          String.format(
              "it is not text in UTF-8 (byte 0x%02x at %s): save it as UTF-8", data[at], at));
    }
    return withoutMark(out.flip().toString());
  }

  /**
   * Decodes a file of properties: as {@link #decode} does, or else as Latin-1, the traditional
   * encoding of such files.
   *
   * @throws IOException with a clause for UTF-32, and UTF-16 without a byte-order mark
   */
  public static String decodeProperties(byte[] data) throws IOException {
    try {
      return withoutMark(charset(data).newDecoder().decode(ByteBuffer.wrap(data)).toString());
    } catch (CharacterCodingException e) {
      return new String(data, StandardCharsets.ISO_8859_1);
    }
  }

  /** Returns only the ASCII characters of a file, whatever its encoding; PEM needs no others. */
  public static String ascii(byte[] data) {
    return new String(data, StandardCharsets.ISO_8859_1).replaceAll("[^\\x01-\\x7f]", "");
  }

  private static Charset charset(byte[] data) throws IOException {
    String start = HexFormat.of().formatHex(data, 0, Math.min(data.length, 4));
    // These would decode without an error, but wrongly.
    if (start.matches("(..)?00.*|fffe0000")) {
      throw new IOException(
          "it looks like UTF-32, or UTF-16 without a byte-order mark: save it as UTF-8");
    }
    return start.matches("(fffe|feff).*") ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
  }

  /** Removes a leading byte-order mark. */
  public static String withoutMark(String text) {
    return text.startsWith(MARK) ? text.substring(1) : text;
  }

  /** Removes what files add to a value: a byte-order mark in front, and a line break at the end. */
  public static String clean(String value) {
    return withoutMark(value).replaceFirst("[\r\n]+\\z", "");
  }

  /**
   * Decodes Base64, which may contain line breaks and spaces; throws IllegalArgumentException if it
   * is invalid.
   */
  public static byte[] base64(String text) {
    String digits = text.replaceAll("(?U)\\s", "");
    if (digits.length() % 4 != 0) {
      throw new IllegalArgumentException("it is not Base64");
    }
    return Base64.getDecoder().decode(digits);
  }
}
