package io.hsmbridge.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;

/** Matches names that people spell differently, as {@code bridge/spellings.py} does. */
public final class Spellings {

  /** A longer text is no misspelt name, and comparing it would take long. */
  private static final int MAX_COMPARED = 64;

  private Spellings() {}

  /** Returns what all spellings of a name share, such as {@code hsmType} and {@code hsm-type}. */
  public static String plain(String name) {
    return name.replaceAll("[\\s_-]", "").toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the name that ends with a text, or else has the most letters of it in their order, and
   * the fewest others.
   */
  public static String nearest(String text, Collection<String> names) {
    String given = plain(text.substring(0, Math.min(text.length(), MAX_COMPARED)));
    return names.stream()
        .max(Comparator.comparingDouble(name -> similarity(given, plain(name))))
        .orElseThrow();
  }

  /** Returns whether a name ends with a text, or both share three quarters of their letters. */
  public static boolean isNear(String text, String name) {
    return text.length() <= MAX_COMPARED && 2 * similarity(plain(text), plain(name)) >= 0.75;
  }

  private static double similarity(String one, String other) {
    if (!one.isEmpty() && other.endsWith(one)) {
      return 1;
    }

    // After each letter of `one`: the most letters that it shares with each beginning of `other`.
    int[] common = new int[other.length() + 1];
    for (char letter : one.toCharArray()) {
      int[] before = common.clone();
      for (int at = 0; at < other.length(); at++) {
        boolean matches = letter == other.charAt(at);
        common[at + 1] = matches ? before[at] + 1 : Math.max(before[at + 1], common[at]);
      }
    }
    return (double) common[other.length()] / (one.length() + other.length());
  }
}
