package io.hsmbridge.json;

import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.SystemText;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A value of a JSON file, with its place for messages.
 *
 * @param line the line on which the value begins, from 1
 * @param value a {@code Map<String, JsonNode>}, a {@code List<JsonNode>}, a {@code String}, a {@code Long}, a {@code
 *     Double}, a {@code Boolean}, or null
 */
public record JsonNode(Path source, int line, Object value) {

  /** Makes an exception that says where this value is and what is wrong with it. */
  public IOException wrong(String what) {
    return new IOException(Quoting.printable(source + ", line " + line + ": " + what));
  }

  /** Returns the members of an object; messages call it by the name. */
  public Map<String, JsonNode> members(String name) throws IOException {
    if (!(value instanceof Map)) {
      throw wrong(name + " must be an object, { … }.");
    }
    @SuppressWarnings("unchecked")
    Map<String, JsonNode> members = (Map<String, JsonNode>) value;
    return members;
  }

  /**
   * Returns a member by its name, in any letter case; null if it is absent or null. Throws if this is no object, or has
   * the name in several cases.
   */
  public JsonNode member(String name) throws IOException {
    Map<String, JsonNode> members = members("the value");
    List<String> names = members.keySet().stream().filter(name::equalsIgnoreCase).toList();
    if (names.size() > 1) {
      throw members.get(names.get(1)).wrong(
          "\"" + String.join("\" and \"", names) + "\" are the same key: keep the one that is right.");
    }
    JsonNode found = names.isEmpty() ? null : members.get(names.get(0));
    return found == null || found.value == null ? null : found;
  }

  public List<JsonNode> elements(String name) throws IOException {
    @SuppressWarnings("unchecked")
    List<JsonNode> elements = typed(name, List.class, "a list, [ … ]");
    return elements == null ? List.of() : elements;
  }

  public String text(String name) throws IOException {
    return typed(name, String.class, "a text");
  }

  public Boolean flag(String name) throws IOException {
    return typed(name, Boolean.class, "true or false");
  }

  public Long number(String name) throws IOException {
    return typed(name, Long.class, "a whole number");
  }

  /** Returns a path; a relative one is taken from the folder of this file. */
  public Path path(String name) throws IOException {
    String text = text(name);
    if (text == null) {
      return null;
    }
    if (text.isBlank()) {
      throw member(name).wrong("\"" + name + "\" is empty; give a path, or leave the key out.");
    }
    try {
      return source.toAbsolutePath().resolveSibling(text);
    } catch (InvalidPathException e) {
      throw member(name).wrong(SystemText.noPath("\"" + name + "\"", e));
    }
  }

  public String choice(String name, List<String> allowed) throws IOException {
    String text = text(name);
    if (text != null && !allowed.contains(text)) {
      throw member(name).wrong(
          "\"" + name + "\" must be one of " + String.join(", ", allowed) + ", not \"" + text + "\".");
    }
    return text;
  }

  private <T> T typed(String name, Class<T> type, String what) throws IOException {
    JsonNode found = member(name);
    if (found == null) {
      return null;
    }
    if (!type.isInstance(found.value)) {
      throw found.wrong("\"" + name + "\" must be " + what + ".");
    }
    return type.cast(found.value);
  }
}
