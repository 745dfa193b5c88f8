package io.hsmbridge.json;

import io.hsmbridge.text.Text;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads JSON (RFC 8259) with line numbers; the JDK has no JSON reader. */
public final class Json {

  private static final int MAX_DEPTH = 100;

  private final Path source;
  private final String text;
  private int at;
  private int line = 1;

  private Json(Path source, String text) {
    this.source = source;
    this.text = text;
  }

  /**
   * Parses a file in any encoding that {@link Text#decode} supports; an error names the line and
   * the cause.
   */
  public static JsonNode parse(Path source, byte[] content) throws IOException {
    String text;
    try {
      text = Text.decode(content);
    } catch (IOException e) {
      throw new IOException(source + " cannot be read: " + e.getMessage() + ".", e);
    }
    return parse(source, text);
  }

  /** Parses a text; an error names the source, the line and the cause. */
  public static JsonNode parse(Path source, String text) throws IOException {
    Json json = new Json(source, Text.withoutMark(text));
    JsonNode value = json.value(0);
    json.skipBlanks();
    if (json.at < json.text.length()) {
      throw json.error("there is more text after the end of the value");
    }
    return value;
  }

  private JsonNode value(int depth) throws IOException {
    skipBlanks();
    if (depth == MAX_DEPTH && "{[".indexOf(peek()) >= 0) {
      throw error("more than " + MAX_DEPTH + " objects and lists are nested");
    }

    return new JsonNode(
        source,
        line,
        switch (peek()) {
          case '{' -> object(depth);
          case '[' -> list(depth);
          case '"' -> string();
          case 't' -> word("true", Boolean.TRUE);
          case 'f' -> word("false", Boolean.FALSE);
          case 'n' -> word("null", null);
          default -> number();
        });
  }

  private Map<String, JsonNode> object(int depth) throws IOException {
    Map<String, JsonNode> members = new LinkedHashMap<>();
    at++;
    if (accept('}')) {
      return members;
    }

    do {
      skipBlanks();
      if (peek() != '"') {
        throw error("a name in double quotes is missing");
      }
      String name = string();
      expect(':');
      if (members.putIfAbsent(name, value(depth + 1)) != null) {
        throw error("\"" + name + "\" appears twice in one object");
      }
    } while (accept(','));
    expect('}');
    return members;
  }

  private List<JsonNode> list(int depth) throws IOException {
    List<JsonNode> elements = new ArrayList<>();
    at++;
    if (accept(']')) {
      return elements;
    }
    do {
      elements.add(value(depth + 1));
    } while (accept(','));
    expect(']');
    return elements;
  }

  private String string() throws IOException {
    StringBuilder result = new StringBuilder();
    at++;
    while (true) {
      char next = peek();
      // Strict readers refuse line breaks in a string, but pasted Base64 has them.
      line += next == '\n' ? 1 : 0;
      at++;
      if (next == '"') {
        return result.toString();
      }
      result.append(next == '\\' ? escape() : next);
    }
  }

  private char escape() throws IOException {
    char next = peek();
    at++;
    int index = "\"\\/bfnrt".indexOf(next);
    if (index < 0 && next != 'u') {
      throw error("\\" + next + " is not an escape of JSON; write a backslash as \\\\");
    }
    return index < 0 ? unicode() : "\"\\/\b\f\n\r\t".charAt(index);
  }

  private char unicode() throws IOException {
    for (int end = at + 4; at < end; at++) {
      if (!HexFormat.isHexDigit(peek())) {
        throw error("\\u needs four hexadecimal digits; write a backslash as \\\\");
      }
    }
    return (char) HexFormat.fromHexDigits(text, at - 4, at);
  }

  private Object number() throws IOException {
    int begin = at;
    while (at < text.length() && "+-.0123456789eE".indexOf(text.charAt(at)) >= 0) {
      at++;
    }
    String number = text.substring(begin, at);
    if (!number.matches("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][+-]?[0-9]+)?")
        || Double.isInfinite(Double.parseDouble(number))) {
      throw error(
          "expected an object, a list, a text in double quotes, a number, true, false or null");
    }
    try {
      return Long.valueOf(number);
    } catch (NumberFormatException e) {
      return Double.valueOf(number);
    }
  }

  private Object word(String word, Object meaning) throws IOException {
    if (!text.startsWith(word, at)) {
      throw error("a text needs double quotes");
    }
    at += word.length();
    return meaning;
  }

  private void skipBlanks() {
    while (at < text.length() && " \t\r\n".indexOf(text.charAt(at)) >= 0) {
      line += text.charAt(at++) == '\n' ? 1 : 0;
    }
  }

  private char peek() throws IOException {
    if (at == text.length()) {
      throw error("the file ends in the middle of a value");
    }
    return text.charAt(at);
  }

  private boolean accept(char expected) {
    skipBlanks();
    if (at < text.length() && text.charAt(at) == expected) {
      at++;
      return true;
    }
    return false;
  }

  private void expect(char expected) throws IOException {
    if (!accept(expected)) {
      throw error(
          "'"
              + expected
              + "' is missing"
              + (expected == ':' ? "" : ", or a comma between two values")
              + (at == text.length() ? "; the file ends here" : ""));
    }
  }

  private IOException error(String problem) {
    return new JsonNode(source, line, null).error("this is not JSON: " + problem + ".");
  }
}
