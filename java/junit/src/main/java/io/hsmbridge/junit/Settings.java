package io.hsmbridge.junit;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotation;
import static org.junit.platform.commons.support.AnnotationSupport.findRepeatableAnnotations;

import io.hsmbridge.context.Shape;
import io.hsmbridge.context.Switches;
import io.hsmbridge.context.TestProperties;
import java.lang.reflect.AnnotatedElement;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * What the file and the annotations say about a class or a test.
 *
 * @param test the nearest {@link CloudHsmTest}; without one, nothing is undone
 * @param accepted the reason for each finding that is accepted here or further out
 * @param expected the same for expected refusals
 */
record Settings(
    Optional<CloudHsmTest> test,
    Shape shape,
    FailOn failOn,
    Map<String, String> accepted,
    Map<String, String> expected) {

  private static final Settings DEFAULTS =
      new Settings(Optional.empty(), Shape.DEFAULT, FailOn.MAY_FAIL, Map.of(), Map.of());

  /** Returns those of the file, or else the defaults. */
  static Settings ofRun() {
    return TestProperties.find().map(Settings::of).orElse(DEFAULTS);
  }

  private static Settings of(TestProperties file) {
    FailOn failOn = FailOn.of(file.failOn());
    return new Settings(Optional.empty(), file.shape(), failOn, file.accepted(), file.expected());
  }

  /** Returns nothing if no annotation applies. */
  static Optional<Settings> of(ExtensionContext context) {
    Deque<AnnotatedElement> elements = new ArrayDeque<>();
    for (ExtensionContext each = context; each != null; each = each.getParent().orElse(null)) {
      each.getElement().ifPresent(elements::addFirst);
    }
    return of(elements);
  }

  /** The same for a test and the classes around it, the outermost first. */
  static Optional<Settings> of(Collection<? extends AnnotatedElement> elements) {
    Settings ofRun = ofRun();
    Settings settings = ofRun;
    for (AnnotatedElement element : elements) {
      settings = findAnnotation(element, CloudHsmTest.class).map(settings::with).orElse(settings);
      settings = settings.withDeclarationsOf(element);
    }

    // Without the file, a declaration alone gives a test no HSM.
    boolean applies = TestProperties.exists() ? !settings.equals(ofRun) : settings.test.isPresent();
    return applies ? Optional.of(settings) : Optional.empty();
  }

  private Settings with(CloudHsmTest annotation) {
    Shape named = shapeOf(annotation);

    // Tests without the file rely on an annotation to replace the one around it.
    boolean hasFile = TestProperties.exists();
    boolean isBare =
        named.equals(Shape.DEFAULT)
            && annotation.failOn() == FailOn.DEFAULT
            && annotation.rollback();
    boolean replaces = !hasFile && (named.namesCluster() || isBare);
    Shape outerShape = replaces ? DEFAULTS.shape : shape;
    FailOn outerLevel = hasFile ? failOn : DEFAULTS.failOn;

    FailOn level = annotation.failOn() == FailOn.DEFAULT ? outerLevel : annotation.failOn();
    return new Settings(
        Optional.of(annotation), outerShape.overriddenBy(named), level, accepted, expected);
  }

  private static Shape shapeOf(CloudHsmTest test) {
    return new Shape(
        test.awsLimits() ? "limits" : String.valueOf(test.asAws()),
        test.hsmType(),
        test.clusterMode(),
        test.hsms() == 0 ? "" : String.valueOf(test.hsms()),
        Stream.of(test.twin()).map(Path::of).toList(),
        switchesOf(test));
  }

  private static Switches switchesOf(CloudHsmTest test) {
    try {
      return Switches.parse(String.join(" ", test.configureJce()));
    } catch (IllegalArgumentException e) {
      throw new ExtensionConfigurationException(
          "In configureJce of @CloudHsmTest, " + e.getMessage() + ".");
    }
  }

  private Settings withDeclarationsOf(AnnotatedElement element) {
    Map<String, String> allAccepted = new HashMap<>(accepted);
    Map<String, String> allExpected = new HashMap<>(expected);
    for (AcceptFinding each : findRepeatableAnnotations(element, AcceptFinding.class)) {
      allAccepted.put(each.name(), each.reason());
    }
    for (ExpectFinding each : findRepeatableAnnotations(element, ExpectFinding.class)) {
      allExpected.put(each.name(), each.reason());
      allAccepted.remove(each.name()); // the call must throw here
    }
    return new Settings(test, shape, failOn, allAccepted, allExpected);
  }

  /** Returns whether each test's changes are undone. */
  boolean rollback() {
    return test.filter(CloudHsmTest::rollback).isPresent();
  }

  /** Returns whether these describe the HSM of the file. */
  boolean describeRunHsm() {
    return TestProperties.exists() && shape.equals(ofRun().shape);
  }
}
