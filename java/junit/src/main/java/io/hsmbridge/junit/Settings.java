package io.hsmbridge.junit;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotation;
import static org.junit.platform.commons.support.AnnotationSupport.findRepeatableAnnotations;

import io.hsmbridge.run.LocalHsm;
import io.hsmbridge.run.LoginMode;
import io.hsmbridge.run.PropertiesFile;
import io.hsmbridge.run.Shape;
import io.hsmbridge.run.Switches;
import io.hsmbridge.run.TestProperties;
import java.lang.reflect.AnnotatedElement;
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
 * What {@code hsmbridge.properties} and the annotations say about a class or a test.
 *
 * @param mode that of the JVM
 * @param test the nearest {@link CloudHsmTest}; without one, nothing is undone
 * @param accepted the reason for each finding that is accepted here or further out
 * @param expected the same for expected refusals
 */
record Settings(
    LoginMode mode,
    Optional<CloudHsmTest> test,
    Shape shape,
    FailOn failOn,
    Map<String, String> accepted,
    Map<String, String> expected) {

  /** Returns the settings of {@code hsmbridge.properties}, or else the defaults. */
  static Settings ofRun(LoginMode mode) {
    TestProperties run = mode.properties();
    return new Settings(
        mode,
        Optional.empty(),
        run.shape(),
        FailOn.of(run.failOn()),
        run.accepted(),
        run.expected());
  }

  /** Returns nothing if no annotation applies. */
  static Optional<Settings> of(LoginMode mode, ExtensionContext context) {
    Deque<AnnotatedElement> elements = new ArrayDeque<>();
    for (ExtensionContext each = context; each != null; each = each.getParent().orElse(null)) {
      each.getElement().ifPresent(elements::addFirst);
    }
    return of(mode, elements);
  }

  /** The same for a test and the classes around it, the outermost first. */
  static Optional<Settings> of(LoginMode mode, Collection<? extends AnnotatedElement> elements) {
    // Reading hsmbridge.properties starts a process, which a test without annotations may never
    // need.
    if (elements.stream().noneMatch(Settings::isAnnotated)) {
      return Optional.empty();
    }

    Settings ofRun = ofRun(mode);
    Settings settings = ofRun;
    for (AnnotatedElement element : elements) {
      settings = findAnnotation(element, CloudHsmTest.class).map(settings::with).orElse(settings);
      settings = settings.withDeclarationsOf(element);
    }

    // Without hsmbridge.properties, a declaration alone gives a test no HSM.
    boolean applies =
        mode == LoginMode.PROGRAM ? !settings.equals(ofRun) : settings.test.isPresent();
    return applies ? Optional.of(settings) : Optional.empty();
  }

  private static boolean isAnnotated(AnnotatedElement element) {
    return findAnnotation(element, CloudHsmTest.class).isPresent()
        || !findRepeatableAnnotations(element, AcceptFinding.class).isEmpty()
        || !findRepeatableAnnotations(element, ExpectFinding.class).isEmpty();
  }

  private Settings with(CloudHsmTest annotation) {
    Shape named = shapeOf(annotation);

    // Tests without hsmbridge.properties rely on an annotation to replace the one around it.
    boolean hasFile = mode == LoginMode.PROGRAM;
    boolean isBare =
        named.equals(Shape.DEFAULT)
            && annotation.failOn() == FailOn.DEFAULT
            && annotation.rollback();
    boolean replaces = !hasFile && (named.namesCluster() || isBare);
    Shape outerShape = replaces ? Shape.DEFAULT : shape;
    FailOn outerLevel = hasFile ? failOn : FailOn.MAY_FAIL;

    FailOn level = annotation.failOn() == FailOn.DEFAULT ? outerLevel : annotation.failOn();
    return new Settings(
        mode, Optional.of(annotation), outerShape.overriddenBy(named), level, accepted, expected);
  }

  private static Shape shapeOf(CloudHsmTest test) {
    return new Shape(
        strictnessOf(test),
        test.hsmType(),
        test.clusterMode(),
        test.hsms() == 0 ? "" : String.valueOf(test.hsms()),
        Stream.of(test.twin()).map(PropertiesFile::resolve).toList(),
        switchesOf(test));
  }

  private static String strictnessOf(CloudHsmTest test) {
    if (test.awsLimits()) {
      return "limits";
    }
    return test.asAws() ? Shape.DEFAULT.asAws() : "false";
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
      // The call must throw here.
      allAccepted.keySet().removeIf(subject -> (subject + "@").startsWith(each.name() + "@"));
    }
    return new Settings(mode, test, shape, failOn, allAccepted, allExpected);
  }

  /** Returns whether each test's changes are undone. */
  boolean rollback() {
    return test.filter(CloudHsmTest::rollback).isPresent();
  }

  /** Returns whether these settings describe the HSM of {@code hsmbridge.properties}. */
  boolean describeRunHsm() {
    return mode == LoginMode.PROGRAM && shape.equals(mode.properties().shape());
  }

  /** Has an HSM accept and expect these findings. */
  void declareOn(LocalHsm hsm) {
    hsm.declare(accepted, expected);
  }
}
