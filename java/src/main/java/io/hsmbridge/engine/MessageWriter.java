package io.hsmbridge.engine;

import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * Writes MessagePack frames into a direct buffer, which is reused for the response and the next
 * frame.
 */
public final class MessageWriter {

  /** Bytes of a frame's length. */
  public static final int HEADER = Integer.BYTES;

  /** The maximum size of a frame, without its header. */
  public static final int MAX_FRAME = 1 << 20;

  private static final int MIN_BUFFER = 1 << 14;

  private static final byte[] ZEROS = new byte[MIN_BUFFER];

  private ByteBuffer buffer = ByteBuffer.allocateDirect(MIN_BUFFER);

  /** The length of the request in the buffer. */
  private int requestLength;

  /** Writes a frame with a list, and returns the buffer ready to be sent. */
  public ByteBuffer frame(List<?> elements) {
    buffer.clear().position(HEADER);
    write(elements);
    requestLength = buffer.position();
    buffer.putInt(0, requestLength - HEADER);
    return buffer.flip();
  }

  public ByteBuffer request(int number, Method method, Object... arguments) {
    List<Object> elements = new ArrayList<>(List.of(number, method.toString()));
    Collections.addAll(elements, arguments);
    return frame(elements);
  }

  public ByteBuffer buffer() {
    return buffer;
  }

  /** Returns the buffer with its content, enlarged if a frame of this length does not fit. */
  public ByteBuffer ensureRoomFor(int frame) {
    if (buffer.capacity() < HEADER + frame) {
      int size = Math.min(Integer.highestOneBit(HEADER + frame) << 1, HEADER + MAX_FRAME);
      ByteBuffer larger = ByteBuffer.allocateDirect(size);
      int used = Math.max(requestLength, buffer.position());
      larger.put(buffer.flip());
      wipe(buffer.clear(), 0, used);
      buffer = larger;
    }
    return buffer;
  }

  /** Overwrites the last request and its answer. */
  public void wipeUsed() {
    boolean whole = buffer.limit() < buffer.capacity();
    int used = Math.max(requestLength, whole ? buffer.limit() : buffer.position());
    wipe(buffer.clear(), 0, used);
    requestLength = 0;
  }

  /** Overwrites a large array. {@code Arrays.fill} is slow until the JVM has compiled it. */
  public static void wipe(byte[] bytes) {
    wipe(ByteBuffer.wrap(bytes), 0, bytes.length);
  }

  /** Overwrites a part of a buffer. */
  public static void wipe(ByteBuffer buffer, int start, int length) {
    for (int done = 0; done < length; done += ZEROS.length) {
      buffer.put(start + done, ZEROS, 0, Math.min(ZEROS.length, length - done));
    }
  }

  /**
   * Writes a value; a length always has four bytes, which the daemon reads as well as the shortest
   * form.
   */
  private void write(Object value) {
    reserve(1 + Long.BYTES);

    if (value == null) {
      buffer.put((byte) 0xC0);
    } else if (value instanceof Boolean flag) {
      buffer.put((byte) (flag ? 0xC3 : 0xC2));
    } else if (value instanceof Long || value instanceof Integer) {
      buffer.put((byte) 0xD3).putLong(((Number) value).longValue());
    } else if (value instanceof String text) {
      bytes(0xDB, utf8(text));
    } else if (value instanceof byte[] bytes) {
      write(ByteBuffer.wrap(bytes));
    } else if (value instanceof ByteBuffer bytes) {
      Engine.requireLength(bytes.remaining());
      bytes(0xC6, bytes.duplicate());
    } else if (value instanceof List<?> elements) {
      buffer.put((byte) 0xDD).putInt(elements.size());
      elements.forEach(this::write);
    } else if (value instanceof Map<?, ?> entries) {
      buffer.put((byte) 0xDF).putInt(entries.size());
      entries.forEach(
          (name, entry) -> {
            write(name);
            write(entry);
          });
    } else {
      throw Refusal.malfunction(
          new HsmException(
              ReturnCodes.ATTRIBUTE_VALUE_INVALID,
              "Attributes are booleans, long integers, texts, bytes or templates, not "
                  + Quoting.type(value)
                  + "."));
    }
  }

  private void bytes(int type, ByteBuffer value) {
    reserve(1 + Integer.BYTES + value.remaining());
    buffer.put((byte) type).putInt(value.remaining()).put(value);
  }

  private static ByteBuffer utf8(String value) {
    try {
      return StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(value));
    } catch (CharacterCodingException e) {
      throw Refusal.ofThisProvider(
          "text that is not Unicode",
          new HsmException(
              ReturnCodes.ATTRIBUTE_VALUE_INVALID,
              "An attribute is not valid Unicode: it has half a surrogate pair."));
    }
  }

  private void reserve(int bytes) {
    if (buffer.remaining() >= bytes) {
      return;
    }
    int frame = buffer.position() - HEADER + bytes;
    if (frame > MAX_FRAME) {
      throw Refusal.ofThisProvider(
          "more than a megabyte in one call",
          new HsmException(
              ReturnCodes.DATA_LEN_RANGE,
              "The arguments of an operation can have "
                  + MAX_FRAME
                  + " bytes together. Give longer data in pieces."));
    }
    ensureRoomFor(frame).limit(buffer.capacity());
  }
}
