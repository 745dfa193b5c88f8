package io.hsmbridge.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The reader of JSON. tests/locate/test_json.py compares it with Python's. */
class JsonTest {

  private static final Path FILE = Path.of("test.json");

  static Stream<Arguments> scalars() {
    return Stream.of(
        arguments("true", true),
        arguments("false", false),
        arguments("null", null),
        arguments("-0", 0L),
        arguments("9223372036854775807", Long.MAX_VALUE),
        arguments("-9223372036854775808", Long.MIN_VALUE),
        arguments("9223372036854775808", 0x1p63),
        arguments("1.0", 1.0),
        arguments("-25E-1", -2.5),
        arguments(" \t\r\n\"\" ", ""),
        arguments("\"\\\"\\\\\\/\\b\\f\\n\\r\\t\"", "\"\\/\b\f\n\r\t"),
        arguments("\"\\u00fC\\ud83d\\ude00\"", "ü😀"),
        arguments("\"pasted\nBase64\"", "pasted\nBase64"));
  }

  @ParameterizedTest
  @MethodSource("scalars")
  void readsScalar(String text, Object expected) throws IOException {
    assertEquals(expected, Json.parse(FILE, text).value());
  }

  static Stream<Arguments> brokenTexts() {
    return Stream.of(
        arguments("", 1, "ends in the middle"),
        arguments("{\n\"a\": 1,\n}", 3, "a name in double quotes is missing"),
        arguments("{\n\"a\" 1}", 2, "':' is missing"),
        arguments("{\"a\": 1\n\"b\": 2}", 2, "'}' is missing, or a comma between two values"),
        arguments("[1\n\n2]", 3, "']' is missing, or a comma"),
        arguments("[1", 1, "the file ends here"),
        arguments("[1,]", 1, "expected an object"),
        arguments("{\"a\": \"b,\n\"c\": 1}", 2, "or a comma between two values"),
        arguments("[\"a", 1, "ends in the middle"),
        arguments("{\"a\": 1, \"a\": 2}", 1, "\"a\" appears twice"),
        arguments("{\"a\": null, \"a\": 2}", 1, "\"a\" appears twice"),
        arguments("[\"C:\\path\"]", 1, "\\p is not an escape of JSON; write a backslash as \\\\"),
        arguments("[\"\\u12g4\"]", 1, "four hexadecimal digits"),
        arguments("[\"\\u１１１１\"]", 1, "four hexadecimal digits"),
        arguments("[truth]", 1, "a text needs double quotes"),
        arguments("[01]", 1, "expected an object"),
        arguments("[NaN]", 1, "expected an object"),
        arguments("[Infinity]", 1, "expected an object"),
        arguments("[1e99999]", 1, "expected an object"),
        arguments("[" + "1".repeat(100_000) + "]", 1, "expected an object"),
        arguments("[1] x", 1, "more text after the end"),
        arguments("\n".repeat(9) + "[".repeat(50_000), 10, "more than 100 objects and lists"));
  }

  @ParameterizedTest(name = "{index}: {2}")
  @MethodSource("brokenTexts")
  void errorNamesCauseAndLine(String text, int line, String cause) {
    String message = assertThrows(IOException.class, () -> Json.parse(FILE, text)).getMessage();

    assertTrue(message.startsWith("test.json, line " + line + ": this is not JSON: "), message);
    assertTrue(message.contains(cause), message);
  }

  @Test
  void allowsOneHundredLevels() throws IOException {
    assertInstanceOf(List.class, Json.parse(FILE, "[".repeat(100) + "]".repeat(100)).value());
    assertThrows(IOException.class, () -> Json.parse(FILE, "[".repeat(101) + "]".repeat(101)));
  }

  @Test
  void valuesKnowTheirLines() throws IOException {
    JsonNode root = Json.parse(FILE, "{\"list\": [\"a\nb\",\r\n\n2]}");

    assertEquals(List.of(1, 4), root.elements("list").stream().map(JsonNode::line).toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void readsFileWithByteOrderMark(String charset) throws IOException {
    byte[] content = "\uFEFF\"schlüssel\"".getBytes(Charset.forName(charset));

    assertEquals("schlüssel", Json.parse(FILE, content).value());
  }

  @Test
  void findsMemberInAnyLetterCase() throws IOException {
    assertEquals(5L, Json.parse(FILE, "{\"Port\": 5}").number("port"));
  }

  @Test
  void nullMemberCountsAsAbsent() throws IOException {
    JsonNode root = Json.parse(FILE, "{\"a\": null}");

    assertNull(root.text("a"));
    assertEquals(List.of(), root.elements("a"));
  }

  @Test
  void refusesMemberOfAnotherType() throws IOException {
    JsonNode root = Json.parse(FILE, "{\n\"port\": 1.5}");

    IOException refusal = assertThrows(IOException.class, () -> root.number("port"));

    assertEquals("test.json, line 2: \"port\" must be a whole number.", refusal.getMessage());
  }

  @Test
  void errorEscapesControlCharacters() {
    String twice = "{\"\\u001b\": 1, \"\\u001b\": 2}";

    String message = assertThrows(IOException.class, () -> Json.parse(FILE, twice)).getMessage();

    assertTrue(message.contains("\"\\u001b\" appears twice"), message);
  }

  @Test
  void damagedTextIsReadOrRefusedWithItsLine() {
    String whole = "{\"a\": [1, -2.5e3, true, null],\n\"b\": {\"c\": \"\\u0041\\n\"}}";
    String replacements = "{}[],:\"\\ue0-.\ntn \0";
    Random random = new Random(1);

    for (int round = 0; round < 5000; round++) {
      StringBuilder text = new StringBuilder(whole);
      char replacement = replacements.charAt(random.nextInt(replacements.length()));
      text.setCharAt(random.nextInt(whole.length()), replacement);
      text.setLength(random.nextBoolean() ? whole.length() : random.nextInt(whole.length()));
      try {
        Json.parse(FILE, text.toString());
      } catch (IOException e) {
        assertTrue(e.getMessage().startsWith("test.json, line "), text::toString);
      }
    }
  }
}
