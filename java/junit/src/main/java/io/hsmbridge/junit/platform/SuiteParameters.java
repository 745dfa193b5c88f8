package io.hsmbridge.junit.platform;

import static org.junit.platform.commons.support.AnnotationSupport.findRepeatableAnnotations;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.ConfigurationParametersResource;

/** The configuration parameters of a {@code @Suite}, which JUnit does not show to listeners. */
final class SuiteParameters {

  /** It came with JUnit 5.11. */
  private static final String RESOURCE =
      "org.junit.platform.suite.api.ConfigurationParametersResource";

  private SuiteParameters() {}

  /** Returns whether a suite's annotations give a key any value. */
  static boolean has(Class<?> suite, String key) {
    boolean isInAnnotation =
        findRepeatableAnnotations(suite, ConfigurationParameter.class).stream()
            .anyMatch(parameter -> parameter.key().equals(key));
    boolean mayHaveResources = ReflectionSupport.tryToLoadClass(RESOURCE).toOptional().isPresent();
    return isInAnnotation || mayHaveResources && inResources(suite).containsKey(key);
  }

  private static Properties inResources(Class<?> suite) {
    Properties parameters = new Properties();
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    for (var resource : findRepeatableAnnotations(suite, ConfigurationParametersResource.class)) {
      try (InputStream content = loader.getResourceAsStream(resource.value())) {
        if (content != null) {
          parameters.load(content);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return parameters;
  }
}
