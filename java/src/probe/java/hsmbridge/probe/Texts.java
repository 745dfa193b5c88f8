package hsmbridge.probe;

import java.util.Arrays;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Exceptions as text, and the patterns of {@link Fact#prints}. */
final class Texts {

  private static final int MAX_CAUSES = 8;

  private Texts() {}

  /** Returns an exception and its causes on one line. Messages may have labels and addresses. */
  static String of(Throwable thrown) {
    return withCauses(thrown).map(Texts::nameAndMessage).collect(Collectors.joining(", "));
  }

  /** Returns only the classes of an exception and its causes. */
  static String classesOf(Throwable thrown) {
    return withCauses(thrown)
        .map(each -> each.getClass().getSimpleName())
        .collect(Collectors.joining(", "));
  }

  static boolean matches(String pattern, String text) {
    String[] parts = pattern.split("…", -1);
    return text.matches(Arrays.stream(parts).map(Pattern::quote).collect(Collectors.joining(".*")));
  }

  private static Stream<Throwable> withCauses(Throwable thrown) {
    return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }

  private static String nameAndMessage(Throwable thrown) {
    String name = thrown.getClass().getSimpleName();
    if (thrown.getMessage() == null) {
      return name;
    }
    return name + ": " + thrown.getMessage().replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]+", " ");
  }
}
