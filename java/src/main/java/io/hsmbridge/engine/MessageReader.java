package io.hsmbridge.engine;

import io.hsmbridge.finding.Refusal;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * Reads untrusted MessagePack. It never allocates more than the buffer's size, and limits the depth
 * of nesting.
 */
public final class MessageReader {

  /** Reads the result out of an answer. */
  @FunctionalInterface
  public interface Result<T> {
    T read(MessageReader answer) throws IOException;
  }

  private static final int MAX_PRESIZED = 64;

  /** Levels of nested arrays and maps, including the answer's own array. */
  private static final int MAX_DEPTH = 4;

  private final ByteBuffer buffer;

  public MessageReader(ByteBuffer buffer) {
    this.buffer = buffer;
  }

  /** Refuses bytes after the end of the message. */
  public void end() throws IOException {
    if (buffer.hasRemaining()) {
      throw malformed("has bytes left over");
    }
  }

  /** Reads the beginning of an array, and returns its size. */
  public int array() throws IOException {
    int type = unsignedByte();
    if ((type & 0xF0) == 0x90) {
      return checkedCount(type & 0x0F, 1);
    }
    if (type != 0xDC && type != 0xDD) {
      throw unexpected(type, "an array");
    }
    return checkedCount(unsigned(2 << type - 0xDC), 1);
  }

  /** Returns a count of elements, after checking that the buffer is long enough for them. */
  private int checkedCount(long count, int bytesOfEach) throws IOException {
    if (count * bytesOfEach > buffer.remaining()) {
      throw malformed("is truncated");
    }
    return (int) count;
  }

  public Void nil() throws IOException {
    int type = unsignedByte();
    if (type != 0xC0) {
      throw unexpected(type, "nil");
    }
    return null;
  }

  public boolean flag() throws IOException {
    return value(Boolean.class, "a boolean", 2);
  }

  public long number() throws IOException {
    return value(Long.class, "a number", 2);
  }

  public long[] numbers() throws IOException {
    long[] numbers = new long[array()];
    for (int i = 0; i < numbers.length; i++) {
      numbers[i] = number();
    }
    return numbers;
  }

  public long[] pair() throws IOException {
    long[] pair = numbers();
    if (pair.length != 2) {
      throw malformed("does not have two numbers");
    }
    return pair;
  }

  public byte[] bytes() throws IOException {
    return value(byte[].class, "bytes", 2);
  }

  /** Returns the bytes with which the message ends, without a copy. */
  public ByteBuffer lastBytes() throws IOException {
    int type = unsignedByte();
    if (type < 0xC4 || type > 0xC6) {
      throw unexpected(type, "bytes");
    }
    ByteBuffer bytes = slice(unsigned(1 << type - 0xC4));
    end();
    return bytes;
  }

  public String text() throws IOException {
    return value(String.class, "a text", 2);
  }

  public String[] texts() throws IOException {
    String[] texts = new String[array()];
    for (int i = 0; i < texts.length; i++) {
      texts[i] = text();
    }
    return texts;
  }

  @SuppressWarnings("unchecked")
  public Map<String, Object> template() throws IOException {
    return value(Map.class, "a map", 2);
  }

  private <T> T value(Class<T> kind, String expected, int depth) throws IOException {
    int start = buffer.position();
    Object value = value(expected, depth);
    if (!kind.isInstance(value)) {
      throw unexpected(Byte.toUnsignedInt(buffer.get(start)), expected);
    }
    return kind.cast(value);
  }

  private Object value(String expected, int depth) throws IOException {
    int type = unsignedByte();
    if (type < 0x80 || type >= 0xE0) {
      return (long) (byte) type;
    }
    if (type < 0x90) {
      return map(type & 0x0F, depth);
    }
    if (type >= 0xA0 && type < 0xC0) {
      return text(type & 0x1F);
    }

    return switch (type) {
      case 0xC2, 0xC3 -> type == 0xC3;
      case 0xC4, 0xC5, 0xC6 -> bytes(unsigned(1 << type - 0xC4));
      case 0xCC, 0xCD, 0xCE, 0xCF -> unsigned(1 << type - 0xCC);
      case 0xD0 -> (long) requireBytes(1).get();
      case 0xD1 -> (long) requireBytes(2).getShort();
      case 0xD2 -> (long) requireBytes(4).getInt();
      case 0xD3 -> requireBytes(8).getLong();
      case 0xD9, 0xDA, 0xDB -> text(unsigned(1 << type - 0xD9));
      case 0xDE, 0xDF -> map(unsigned(2 << type - 0xDE), depth);
      default -> throw unexpected(type, expected);
    };
  }

  private byte[] bytes(long length) throws IOException {
    byte[] bytes = new byte[checkedCount(length, 1)];
    buffer.get(bytes);
    return bytes;
  }

  private ByteBuffer slice(long length) throws IOException {
    ByteBuffer slice = buffer.slice(buffer.position(), checkedCount(length, 1));
    buffer.position(buffer.position() + slice.remaining());
    return slice;
  }

  private String text(long length) throws IOException {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(slice(length)).toString();
    } catch (CharacterCodingException e) {
      throw malformed("has a text that is not UTF-8");
    }
  }

  private Map<String, Object> map(long count, int depth) throws IOException {
    if (depth > MAX_DEPTH) {
      throw malformed("is nested too deeply");
    }
    int size = checkedCount(count, 2);
    Map<String, Object> entries = new HashMap<>(Math.min(size, MAX_PRESIZED) * 2);
    for (int i = 0; i < size; i++) {
      String name = value(String.class, "a text", depth + 1);
      if (entries.put(name, value("a number", depth + 1)) != null) {
        throw malformed("names something twice");
      }
    }
    return entries;
  }

  private int unsignedByte() throws IOException {
    return Byte.toUnsignedInt(requireBytes(1).get());
  }

  private long unsigned(int bytes) throws IOException {
    requireBytes(bytes);
    long value = 0;
    for (int i = 0; i < bytes; i++) {
      value = value << Byte.SIZE | buffer.get() & 0xff;
    }
    if (value < 0) {
      throw malformed("has a number of more than 63 bits");
    }
    return value;
  }

  private ByteBuffer requireBytes(int bytes) throws IOException {
    if (buffer.remaining() < bytes) {
      throw malformed("is truncated");
    }
    return buffer;
  }

  private static IOException unexpected(int type, String expected) {
    return malformed(String.format("has a value of type 0x%02x instead of %s", type, expected));
  }

  private static IOException malformed(String problem) {
    return Refusal.malfunction(new ProtocolException("the daemon's answer " + problem));
  }
}
