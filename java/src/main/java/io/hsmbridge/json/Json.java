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

  private static final int DEEPEST = 100;

  private final Path source;
  private final String text;
  private int at;
  private int line = 1;

  private Json(Path source, String text) {
    this.source = source;
    this.text = text;
  }

  /**
   * Reads a file with one value, in any encoding that {@link Text#decoded} knows. If it is no text or not JSON, the
   * exception says where, and why.
   */
  public static JsonNode parse(Path source, byte[] content) throws IOException {
    String text;
    try {
      text = Text.decoded(content);
    } catch (IOException e) {
      throw new IOException(source + " cannot be read: " + e.getMessage() + ".", e);
    }
    return parse(source, text);
  }

  /** Reads a text with one value; if it is not JSON, the exception says where in the source, and why. */
  public static JsonNode parse(Path source, String text) throws IOException {
    Json json = new Json(source, Text.withoutMark(text));
    JsonNode value = json.value(0);
    json.skipBlanks();
    if (json.at < json.text.length()) {
      throw json.wrong("there is more behind the end of the value");
    }
    return value;
  }

  private JsonNode value(int depth) throws IOException {
    skipBlanks();
    if (depth == DEEPEST && "{[".indexOf(peek()) >= 0) {
      throw wrong("more than " + DEEPEST + " objects and lists are nested");
    }
    int begin = line;
    Object value =
        switch (peek()) {
          case '{' -> object(depth);
          case '[' -> list(depth);
          case '"' -> string();
          case 't' -> word("true", Boolean.TRUE);
          case 'f' -> word("false", Boolean.FALSE);
          case 'n' -> word("null", null);
          default -> number();
        };
    return new JsonNode(source, begin, value);
  }

  private Map<String, JsonNode> object(int depth) throws IOException {
    Map<String, JsonNode> members = new LinkedHashMap<>();
    at++;
    if (take('}')) {
      return members;
    }
    do {
      skipBlanks();
      if (peek() != '"') {
        throw wrong("a name in double quotes is missing");
      }
      String name = string();
      expect(':');
      if (members.putIfAbsent(name, value(depth + 1)) != null) {
        throw wrong("\"" + name + "\" stands twice in one object");
      }
    } while (take(','));
    expect('}');
    return members;
  }

  private List<JsonNode> list(int depth) throws IOException {
    List<JsonNode> elements = new ArrayList<>();
    at++;
    if (take(']')) {
      return elements;
    }
    do {
      elements.add(value(depth + 1));
    } while (take(','));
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
      result.append(next == '\\' ? escaped() : next);
    }
  }

  private char escaped() throws IOException {
    char next = peek();
    at++;
    return switch (next) {
      case '"', '\\', '/' -> next;
      case 'b' -> '\b';
      case 'f' -> '\f';
      case 'n' -> '\n';
      case 'r' -> '\r';
      case 't' -> '\t';
      case 'u' -> unicode();
      default -> throw wrong("\\" + next + " is no escape of JSON; write a backslash as \\\\");
    };
  }

  private char unicode() throws IOException {
    for (int end = at + 4; at < end; at++) {
      if (!HexFormat.isHexDigit(peek())) {
        throw wrong("\\u needs four hexadecimal digits; write a backslash as \\\\");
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
    if (!number.matches("-?(0|[1-9][0-9]{0,99})(\\.[0-9]{1,99})?([eE][+-]?[0-9]{1,3})?")) {
      throw wrong("here must be an object, a list, a text in double quotes, a number, true, false or null");
    }
    try {
      return Long.valueOf(number);
    } catch (NumberFormatException e) {
      return Double.valueOf(number);
    }
  }

  private Object word(String word, Object meaning) throws IOException {
    if (!text.startsWith(word, at)) {
      throw wrong("a text needs double quotes");
    }
    at += word.length();
    return meaning;
  }

  private void skipBlanks() {
    while (at < text.length() && " \t\r\n".indexOf(text.charAt(at)) >= 0) {
      if (text.charAt(at) == '\n') {
        line++;
      }
      at++;
    }
  }

  private char peek() throws IOException {
    if (at == text.length()) {
      throw wrong("the file ends in the middle of a value");
    }
    return text.charAt(at);
  }

  private boolean take(char expected) {
    skipBlanks();
    if (at < text.length() && text.charAt(at) == expected) {
      at++;
      return true;
    }
    return false;
  }

  private void expect(char expected) throws IOException {
    if (!take(expected)) {
      throw wrong(
          "'" + expected + "' is missing" + (expected == ':' ? "" : ", or a comma between two values")
              + (at == text.length() ? "; the file ends here" : ""));
    }
  }

  private IOException wrong(String what) {
    return new JsonNode(source, line, null).wrong("this is not JSON: " + what + ".");
  }
}
