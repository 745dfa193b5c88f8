package io.hsmbridge.engine;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The reader of MessagePack. tests/server/java_client/test_codec.py compares it with Python's. */
class MessageReaderTest {

  private static final HexFormat HEX = HexFormat.of();

  private static final Map<String, MessageReader.Result<?>> KINDS =
      Map.of(
          "nil", MessageReader::nil,
          "number", MessageReader::number,
          "numbers", MessageReader::numbers,
          "pair", MessageReader::pair,
          "bytes", MessageReader::bytes,
          "text", MessageReader::text,
          "texts", MessageReader::texts,
          "template", MessageReader::template);

  /** Reads a whole message, which is given in hexadecimal. */
  private static <T> T read(String message, MessageReader.Result<T> result) throws IOException {
    MessageReader reader = new MessageReader(ByteBuffer.wrap(HEX.parseHex(message)));
    T value = result.read(reader);
    reader.end();
    return value;
  }

  private static void assertRefused(String kind, String message, String cause) {
    ProtocolException refusal =
        assertThrows(ProtocolException.class, () -> read(message, KINDS.get(kind)));
    assertTrue(refusal.getMessage().contains(cause), refusal.getMessage());
  }

  @ParameterizedTest
  @CsvSource({
    "00, 0",
    "7f, 127",
    "e0, -32",
    "ff, -1",
    "ccff, 255",
    "cdffff, 65535",
    "ceffffffff, 4294967295",
    "cf7fffffffffffffff, 9223372036854775807",
    "d080, -128",
    "d18000, -32768",
    "d280000000, -2147483648",
    "d38000000000000000, -9223372036854775808"
  })
  void readsEachFormOfNumber(String message, long expected) throws IOException {
    assertEquals(expected, read(message, MessageReader::number));
  }

  @ParameterizedTest
  @ValueSource(strings = {"c402", "c50002", "c600000002"})
  void readsLastBytesInPlaceUnlessMoreFollows(String header) throws IOException {
    assertEquals(
        ByteBuffer.wrap(new byte[] {1, 2}), read(header + "0102", MessageReader::lastBytes));

    for (String wrong : new String[] {header + "010203", header + "01", "a20102"}) {
      MessageReader reader = new MessageReader(ByteBuffer.wrap(HEX.parseHex(wrong)));
      assertThrows(ProtocolException.class, reader::lastBytes);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a2", "d902", "da0002", "db00000002"})
  void readsEachFormOfText(String header) throws IOException {
    assertEquals("ü", read(header + "c3bc", MessageReader::text));
  }

  @ParameterizedTest
  @ValueSource(strings = {"c402", "c50002", "c600000002"})
  void readsEachFormOfBytes(String header) throws IOException {
    assertArrayEquals(new byte[] {0, -1}, read(header + "00ff", MessageReader::bytes));
  }

  @ParameterizedTest
  @ValueSource(strings = {"92", "dc0002", "dd00000002"})
  void readsEachFormOfArray(String header) throws IOException {
    assertArrayEquals(new long[] {1, 2}, read(header + "0102", MessageReader::pair));
  }

  @ParameterizedTest
  @ValueSource(strings = {"81", "de0001", "df00000001"})
  void readsEachFormOfMap(String header) throws IOException {
    assertEquals(Map.of("a", true), read(header + "a161c3", MessageReader::template));
  }

  @ParameterizedTest
  @CsvSource({
    "number, '', truncated",
    "number, cf00, truncated",
    "number, cf8000000000000000, 63 bits",
    "number, 0101, left over",
    "number, c3, 0xc3 instead of a number",
    "nil, 00, 0x00 instead of nil",
    "bytes, a161, 0xa1 instead of bytes",
    "numbers, 80, 0x80 instead of an array",
    "pair, 93010203, two numbers",
    "texts, 9101, 0x01 instead of a text",
    "text, a2c328, UTF-8",
    "text, a3eda080, UTF-8",
    "template, 82a16101a16102, twice",
    "template, 810102, 0x01",
    "template, 81a161cb3ff8000000000000, 0xcb",
    "template, 81a161d40101, 0xd4",
    "template, 81a161c0, 0xc0",
    "template, 81a1619101, 0x91"
  })
  void refusesInvalidMessage(String kind, String message, String cause) {
    assertRefused(kind, message, cause);
  }

  @ParameterizedTest
  @CsvSource({"bytes, c6", "text, db", "numbers, dd", "template, df"})
  void refusesHugeLengthBeforeItAllocates(String kind, String header) {
    assertRefused(kind, header + "ffffffff", "truncated");
    assertRefused(kind, header + "7fffffff" + "00".repeat(1000), "truncated");
  }

  @Test
  void allowsThreeLevelsOfMaps() throws IOException {
    Map<String, Object> deepest = read("81a161".repeat(2) + "80", MessageReader::template);

    assertEquals(Map.of("a", Map.of("a", Map.of())), deepest);
    assertRefused("template", "81a161".repeat(3) + "80", "deep");
    assertRefused("template", "81a161".repeat(100_000) + "80", "deep");
  }

  @Test
  void readsWhatTheWriterWritesAndRefusesEveryPartOfIt() throws IOException {
    Map<String, Object> template =
        Map.of("LABEL", "schlüssel", "SIZE", -1L, "WRAP_TEMPLATE", Map.of("SIGN", false));
    ByteBuffer frame = new MessageWriter().frame(List.of(template)).position(MessageWriter.HEADER);
    new MessageReader(frame).array();
    byte[] message = new byte[frame.remaining()];
    frame.get(message);

    assertEquals(template, read(HEX.formatHex(message), MessageReader::template));
    for (int length = 0; length < message.length; length++) {
      assertRefused("template", HEX.formatHex(message, 0, length), "truncated");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"nil", "number", "numbers", "pair", "bytes", "text", "texts", "template"})
  void randomBytesAreReadOrRefused(String kind) throws IOException {
    Random random = new Random(1);

    for (int round = 0; round < 2000; round++) {
      byte[] message = new byte[random.nextInt(80)];
      random.nextBytes(message);
      try {
        read(HEX.formatHex(message), KINDS.get(kind));
      } catch (ProtocolException e) {
        assertTrue(e.getMessage().startsWith("the daemon's answer "), e.getMessage());
      }
    }
  }
}
