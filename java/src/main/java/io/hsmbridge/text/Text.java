package io.hsmbridge.text;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads text from files, properties and variables as people save and type it, as {@code
 * bridge/text.py} does.
 */
public final class Text {

  private static final String MARK = "\uFEFF";

  /** UTF-32 comes first, because its byte-order mark begins with that of UTF-16. */
  private static final List<Charset> CHARSETS_WITH_MARK =
      Stream.of("UTF-8", "UTF-32LE", "UTF-32BE", "UTF-16LE", "UTF-16BE")
          .map(Charset::forName)
          .toList();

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
   * Decodes UTF-8, or UTF-16 as PowerShell writes it, with or without a byte-order mark; an error
   * has a clause.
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

  /** Decodes as {@link #decode} does, and anything else as Latin-1. */
  public static String decodeOrLatin1(byte[] data) {
    try {
      return decode(data);
    } catch (IOException e) {
      return new String(data, StandardCharsets.ISO_8859_1);
    }
  }

  private static Charset charset(byte[] data) {
    for (Charset charset : CHARSETS_WITH_MARK) {
      byte[] mark = MARK.getBytes(charset);
      if (data.length >= mark.length && Arrays.equals(data, 0, mark.length, mark, 0, mark.length)) {
        return charset;
      }
    }
    // ASCII in UTF-16 without a mark has a zero in every other byte.
    for (int i = 0; i < Math.min(data.length, 4); i++) {
      if (data[i] == 0) {
        return data[0] == 0 ? StandardCharsets.UTF_16BE : StandardCharsets.UTF_16LE;
      }
    }
    return StandardCharsets.UTF_8;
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
