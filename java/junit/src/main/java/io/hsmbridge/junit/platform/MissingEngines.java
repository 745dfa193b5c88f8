package io.hsmbridge.junit.platform;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.platform.commons.PreconditionViolationException;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.engine.discovery.ClassSelector;
import org.junit.platform.launcher.LauncherDiscoveryListener;
import org.junit.platform.launcher.LauncherDiscoveryRequest;

/**
 * Notices tests for which the JUnit Platform has no engine. Surefire changes to that platform when
 * a project gets our dependency, and would then skip them without a word. If the build may have
 * another runner for them, this only warns.
 */
final class MissingEngines implements LauncherDiscoveryListener {

  private static final String RUN_WITH = "org.junit.runner.RunWith";

  private static final String NOT_RUN =
      "The %s tests of %s do not run, because the JUnit Platform has no engine for them."
          + " Add the test dependency %s.";

  private static final String MAY_NOT_RUN =
      "The JUnit Platform has no engine for the %s tests of %s. Unless another part of your build"
          + " runs them, add the test dependency %s.";

  private static final String SUREFIRE = "org.apache.maven.surefire.";
  private static final String SUREFIRE_TESTNG = SUREFIRE + "testng.TestNGProvider";

  /** A project with only JUnit 4 does not know the version that hsmbridge has brought. */
  private static String jupiterVersion() {
    return ReflectionSupport.tryToLoadClass("org.junit.jupiter.api.Test")
        .toOptional()
        .map(type -> type.getPackage().getImplementationVersion())
        .map(" (%s)"::formatted)
        .orElse("");
  }

  private enum Engine {
    VINTAGE(
        "JUnit 4",
        "org.junit.vintage:junit-vintage-engine, in the version of your junit-jupiter"
            + jupiterVersion(),
        "org.junit.vintage.engine.VintageTestEngine",
        List.of("org.junit.Test", RUN_WITH, "junit.framework.TestCase"),
        List.of(SUREFIRE + "junit4.JUnit4Provider", SUREFIRE + "junitcore.JUnitCoreProvider")),
    TESTNG(
        "TestNG",
        "org.junit.support:testng-engine, and import org.junit:junit-bom in the version of your"
            + " junit-jupiter"
            + jupiterVersion(),
        "org.junit.support.testng.engine.TestNGTestEngine",
        List.of("org.testng.annotations.Test"),
        List.of(SUREFIRE_TESTNG));

    private final String framework;
    private final String artifact;
    private final String className;

    /** The annotations and superclasses of its tests. */
    private final List<String> marks;

    /** Surefire's own runners for its tests. A fork has all that the build has configured. */
    private final List<String> providers;

    Engine(
        String framework,
        String artifact,
        String className,
        List<String> marks,
        List<String> providers) {
      this.framework = framework;
      this.artifact = artifact;
      this.className = className;
      this.marks = marks;
      this.providers = providers;
    }

    boolean isMissing() {
      return exists(marks.get(0))
          && !exists(className)
          && providers.stream().noneMatch(MissingEngines::exists);
    }
  }

  private final Consumer<String> complaint;
  private final Set<Engine> unreported = EnumSet.allOf(Engine.class);

  MissingEngines(Consumer<String> complaint) {
    this.complaint = complaint;
    unreported.removeIf(engine -> !engine.isMissing());
  }

  private static boolean exists(String className) {
    return ReflectionSupport.tryToLoadClass(className).toOptional().isPresent();
  }

  @Override
  public void launcherDiscoveryStarted(LauncherDiscoveryRequest request) {
    for (ClassSelector selector : request.getSelectorsByType(ClassSelector.class)) {
      unreported.removeIf(engine -> complainsAbout(selector, engine, isOnlyRunner(request)));
    }
  }

  /**
   * Returns whether nothing points to another runner. Gradle gives the same classes to all tasks,
   * Surefire's TestNG can run JUnit 4 too, and a filter chooses engines on purpose.
   */
  private static boolean isOnlyRunner(LauncherDiscoveryRequest request) {
    return !Console.isGradle() && request.getEngineFilters().isEmpty() && !exists(SUREFIRE_TESTNG);
  }

  private boolean complainsAbout(ClassSelector selector, Engine engine, boolean isOnlyRunner) {
    List<String> marks = new ArrayList<>(marksOf(selector));
    if (marks.stream().anyMatch(mark -> mark.startsWith("org.junit.jupiter."))) {
      marks.remove(RUN_WITH); // left over from a migration
    }

    if (marks.stream().noneMatch(engine.marks::contains)) {
      return false;
    }

    String name = selector.getClassName();
    if (isOnlyRunner) {
      complaint.accept(NOT_RUN.formatted(engine.framework, name, engine.artifact));
    } else {
      Console.warn(MAY_NOT_RUN.formatted(engine.framework, name, engine.artifact));
    }
    return true;
  }

  private static List<String> marksOf(ClassSelector selector) {
    try {
      return marksOf(selector.getJavaClass()).toList();
    } catch (PreconditionViolationException | LinkageError e) {
      return List.of(); // JUnit reports a class that it cannot load
    }
  }

  private static Stream<String> marksOf(Class<?> type) {
    Stream<String> annotations =
        Stream.of(new AnnotatedElement[] {type}, type.getMethods(), type.getDeclaredMethods())
            .flatMap(Arrays::stream)
            .flatMap(element -> Arrays.stream(element.getAnnotations()))
            .map(Annotation::annotationType)
            .map(Class::getName);
    Stream<String> superclasses =
        Stream.<Class<?>>iterate(type, each -> each != null, Class::getSuperclass)
            .map(Class::getName);
    return Stream.concat(annotations, superclasses);
  }
}
