package io.hsmbridge.text;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/**
 * Reads text as people save and type it, from files, properties and variables. {@code bridge/text.py} has the same
 * rules for Python.
 */
public final class Text {

  private static final String MARK = "\uFEFF";

  /** The charsets that have a byte-order mark; UTF-32 comes before UTF-16, whose mark is the beginning of its own. */
  private static final List<Charset> MARKED =
      List.of(
          StandardCharsets.UTF_8,
          Charset.forName("UTF-32LE"),
          Charset.forName("UTF-32BE"),
          StandardCharsets.UTF_16LE,
          StandardCharsets.UTF_16BE);

  private Text() {}

  /**
   * Returns the text of a file, without a byte-order mark: UTF-8, or UTF-16 as PowerShell writes it, with a mark or
   * without. If it is neither, the exception has a clause with the cause and what to do.
   */
  public static String decoded(byte[] data) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(data);
    CharBuffer out = CharBuffer.allocate(data.length);
    if (charset(data).newDecoder().decode(in, out, true).isError()) {
      int at = in.position();
      throw new IOException(
          String.format("it is not text in UTF-8 (byte 0x%02x at %d): save it as UTF-8", data[at], at));
    }
    return withoutMark(out.flip().toString());
  }

  private static Charset charset(byte[] data) {
    for (Charset charset : MARKED) {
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

  /** Returns a text that somebody else has read from a file, without the byte-order mark that it may begin with. */
  public static String withoutMark(String text) {
    return text.startsWith(MARK) ? text.substring(1) : text;
  }

  /** Removes what files add to a value: a byte-order mark in front, and a line break at the end. */
  public static String asTyped(String value) {
    return withoutMark(value).replaceFirst("[\r\n]+\\z", "");
  }

  /** Decodes Base64, which may contain line breaks and spaces; throws IllegalArgumentException if it is none. */
  public static byte[] base64(String text) {
    String digits = text.replaceAll("(?U)\\s", "");
    if (digits.length() % 4 != 0) {
      throw new IllegalArgumentException("it is not Base64");
    }
    return Base64.getDecoder().decode(digits);
  }
}
