package io.hsmbridge.junit;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotatedFields;
import static org.junit.platform.commons.support.AnnotationSupport.findRepeatableAnnotations;

import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A framework that creates beans while a class or a test is being set up, and keeps them for
 * longer. None of its classes is loaded here, because it may be missing.
 */
enum Framework {
  SPRING("org.springframework.test.context.junit.jupiter.SpringExtension"),
  QUARKUS("io.quarkus.test.junit.QuarkusTestExtension"),
  MICRONAUT("io.micronaut.test.extensions.junit5.MicronautJunit5Extension");

  private static final ClassValue<Optional<Framework>> OF_CLASS =
      new ClassValue<>() {
        @Override
        protected Optional<Framework> computeValue(Class<?> type) {
          List<String> extensions = extensionsOf(type);
          return Arrays.stream(values())
              .filter(each -> extensions.contains(each.extension))
              .findFirst();
        }
      };

  private final String extension;

  Framework(String extension) {
    this.extension = extension;
  }

  /** Returns the framework whose extension the test's class has, or one around it. */
  static Optional<Framework> of(ExtensionContext context) {
    return context
        .getTestClass()
        .flatMap(OF_CLASS::get)
        .or(() -> context.getParent().flatMap(Framework::of));
  }

  boolean runs(ExtensionContext context) {
    return of(context).equals(Optional.of(this));
  }

  private static List<String> extensionsOf(Class<?> type) {
    Stream<Class<?>> declared =
        findRepeatableAnnotations(type, ExtendWith.class).stream()
            .flatMap(annotation -> Stream.of(annotation.value()));
    Stream<Class<?>> registered =
        findAnnotatedFields(type, RegisterExtension.class).stream().map(Field::getType);
    return Stream.concat(declared, registered).map(Class::getName).toList();
  }
}
