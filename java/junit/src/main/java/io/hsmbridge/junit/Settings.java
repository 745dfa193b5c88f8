package io.hsmbridge.junit;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotation;
import static org.junit.platform.commons.support.AnnotationSupport.findRepeatableAnnotations;

import java.lang.reflect.AnnotatedElement;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * What the annotations say about a class or a test.
 *
 * @param test the nearest annotation
 * @param accepted the reason for each finding that is accepted here or further out
 * @param expected the same for expected refusals
 */
record Settings(CloudHsmTest test, Map<String, String> accepted, Map<String, String> expected) {

  /** Returns nothing if no {@link CloudHsmTest} applies. */
  static Optional<Settings> of(ExtensionContext context) {
    CloudHsmTest nearest = null;
    Map<String, String> accepted = new HashMap<>();
    Map<String, String> expected = new HashMap<>();
    for (AnnotatedElement element : fromOutside(context)) {
      nearest = findAnnotation(element, CloudHsmTest.class).orElse(nearest);
      for (AcceptFinding each : findRepeatableAnnotations(element, AcceptFinding.class)) {
        accepted.put(each.name(), each.reason());
      }
      for (ExpectFinding each : findRepeatableAnnotations(element, ExpectFinding.class)) {
        expected.put(each.name(), each.reason());
        accepted.remove(each.name()); // the call must throw here
      }
    }
    return Optional.ofNullable(nearest).map(test -> new Settings(test, accepted, expected));
  }

  private static Deque<AnnotatedElement> fromOutside(ExtensionContext context) {
    Deque<AnnotatedElement> elements = new ArrayDeque<>();
    for (ExtensionContext each = context; each != null; each = each.getParent().orElse(null)) {
      each.getElement().ifPresent(elements::addFirst);
    }
    return elements;
  }

  Shape shape() {
    return Shape.of(test);
  }
}
