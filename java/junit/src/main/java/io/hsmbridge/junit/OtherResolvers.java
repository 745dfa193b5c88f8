package io.hsmbridge.junit;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Asks whether a parameter is another resolver's, such as an argument of a parameterized test.
 *
 * <p>JUnit refuses a parameter that two resolvers claim, and has no API that lists them. So this
 * reads its private fields. If those cannot be read, only the parameter's declaration decides.
 */
final class OtherResolvers {

  /** This annotation came with JUnit 5.11. */
  private static final boolean IS_JUNIT_5_10 =
      ReflectionSupport.tryToLoadClass("org.junit.jupiter.api.AutoClose").toOptional().isEmpty();

  private OtherResolvers() {}

  /** Returns whether a resolver that is not hsmbridge's supports a parameter. */
  static boolean supply(ParameterContext parameter, ExtensionContext context) {
    return Stream.concat(
            registered(context), IS_JUNIT_5_10 ? ofInvocation(context) : Stream.empty())
        .filter(each -> each instanceof ParameterResolver && !(each instanceof JudgingExtension))
        .anyMatch(each -> ((ParameterResolver) each).supportsParameter(parameter, context));
  }

  private static Stream<?> registered(ExtensionContext context) {
    return field(context.getExecutableInvoker(), "extensionRegistry").stream()
        .flatMap(OtherResolvers::resolversIn);
  }

  private static Stream<?> resolversIn(Object registry) {
    return ReflectionSupport.findMethod(registry.getClass(), "stream", Class.class)
        .map(
            method ->
                (Stream<?>)
                    ReflectionSupport.invokeMethod(method, registry, ParameterResolver.class))
        .orElseGet(Stream::empty);
  }

  /** In JUnit 5.10, that registry lacks the resolvers that come with each set of arguments. */
  private static Stream<Extension> ofInvocation(ExtensionContext context) {
    return field(context, "testDescriptor")
        .flatMap(test -> field(test, "invocationContext"))
        .stream()
        .filter(TestTemplateInvocationContext.class::isInstance)
        .flatMap(each -> ((TestTemplateInvocationContext) each).getAdditionalExtensions().stream());
  }

  private static Optional<Object> field(Object owner, String name) {
    for (Class<?> type = owner.getClass(); type != null; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (field.getName().equals(name) && field.trySetAccessible()) {
          return ReflectionSupport.tryToReadFieldValue(field, owner).toOptional();
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Returns whether a parameter is declared for another resolver: by an annotation, such as
   * Autowired or Mock, or as the first one of a parameterized test.
   */
  static boolean isDeclaredFor(ParameterContext parameter) {
    Executable executable = parameter.getDeclaringExecutable();
    return parameter.getParameter().getAnnotations().length > 0
        || executable instanceof Constructor && executable.getAnnotations().length > 0
        || parameter.getIndex() == 0 && isParameterizedTest(executable);
  }

  /** Compares names, because a build may exclude the jar of this annotation. */
  private static boolean isParameterizedTest(Executable executable) {
    return Arrays.stream(executable.getAnnotations())
        .map(annotation -> annotation.annotationType().getName())
        .anyMatch("org.junit.jupiter.params.ParameterizedTest"::equals);
  }
}
