package io.hsmbridge.junit;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotatedMethods;
import static org.junit.platform.commons.support.AnnotationSupport.findAnnotation;

import io.hsmbridge.fixture.Fixtures;
import io.hsmbridge.run.Checkpoints;
import io.hsmbridge.run.Failure;
import io.hsmbridge.run.LocalHsm;
import io.hsmbridge.run.LoginMode;
import io.hsmbridge.run.OpenHsms;
import io.hsmbridge.run.Shape;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Nested;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.BootstrapUtils;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextBootstrapper;

/**
 * Gives each of Spring's application contexts an HSM that lasts as long as its beans do, unless it
 * has that of {@code hsmbridge.properties}, which lasts for the whole run. Spring caches a context
 * for all classes with an equal configuration, so that is the key here too: see "Context Caching"
 * in its reference. {@code META-INF/spring.factories} names this class.
 */
final class SpringContexts implements ContextCustomizerFactory {

  private static final Map<Object, ContextHsm> HSMS = new HashMap<>();

  /** Part of the configuration, so that classes with other clusters get other contexts. */
  private record Customizer(LoginMode mode, Shape shape) implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      ContextHsm found = find(rootOf(configuration)).orElseThrow();
      OpenHsms.makeCurrent(found.hsm);
      if (configuration.getParent() == null) {
        found.begin(context);
      }
      found.beginStartUp();
      Supplier<Settings> settings =
          () -> Objects.requireNonNullElse(found.settings, Settings.ofRun(mode));
      watch(
          context,
          new Interlude(configuration.getTestClass().getName(), Optional.of(found.hsm), settings));
    }
  }

  /** Part of each other configuration of a run with {@code hsmbridge.properties}; all are equal. */
  private record OnRunHsm(LoginMode mode) implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      Class<?> first = configuration.getTestClass();
      Optional<Settings> own = Settings.of(mode, fromOutside(first));
      Supplier<Settings> settings = () -> own.orElseGet(() -> Settings.ofRun(mode));
      watch(context, new Interlude(first.getName(), Optional.empty(), settings));
    }
  }

  private static void watch(ConfigurableApplicationContext context, Interlude interlude) {
    SpringPauses.watch(context, interlude);
    SpringShutdown.watch(context, interlude);
  }

  /** An HSM, and the context whose beans use it. A hierarchy of contexts counts as its root. */
  private static final class ContextHsm {
    private final LocalHsm hsm;
    private final List<StartUp> startUps = new ArrayList<>();
    private ConfigurableApplicationContext context;
    private Checkpoints.Checkpoint beforeContext;
    private boolean hasUncheckedStartUp;

    /** Those of the outermost class that uses the context now, or has used it last. */
    private Settings settings;

    ContextHsm(LocalHsm hsm) {
      this.hsm = hsm;
    }

    void begin(ConfigurableApplicationContext newContext) {
      forgetIfClosed();
      context = newContext;
      beforeContext = hsm.checkpoints().save();
      startUps.clear();
    }

    /** Any test can be the one that starts the context, so the settings of its class apply. */
    void beginStartUp() {
      if (settings != null) {
        settings.declareOn(hsm);
        hasUncheckedStartUp = true;
      }
    }

    Optional<Failure> checkStartUp(String test) {
      if (!hasUncheckedStartUp) {
        return Optional.empty();
      }
      hasUncheckedStartUp = false;

      // A class that never fails checks all the same, so that strict ones can share its context.
      boolean neverFails = settings.failOn() == FailOn.NEVER;
      FailOn failOn = neverFails ? FailOn.MAY_FAIL : settings.failOn();
      Optional<Failure> failure = checkAlone(test, failOn);

      FailOn passes = failure.isEmpty() ? failOn : FailOn.NEVER;
      startUps.add(new StartUp(passes, settings.accepted().keySet(), settings.expected().keySet()));
      return neverFails ? Optional.empty() : failure;
    }

    /** Judges what programs have done on this HSM, and on no other. */
    Optional<Failure> checkAlone(String test, FailOn failOn) {
      return hsm.isOpen() ? hsm.control().check(test, failOn.word()) : Optional.empty();
    }

    /** Removes the keys of a closed context, because the next one's beans create them again. */
    void forgetIfClosed() {
      if (context != null && !context.isActive()) {
        context = null;
        hsm.checkpoints().restore(beforeContext);
      }
    }
  }

  @Override
  public ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    LoginMode mode = LoginMode.ofJvm();
    Optional<Settings> own =
        Settings.of(mode, fromOutside(testClass))
            .filter(settings -> settings.test().isPresent() && !settings.describeRunHsm());
    if (own.isPresent()) {
      return new Customizer(mode, own.get().shape());
    }
    return mode == LoginMode.PROGRAM ? new OnRunHsm(mode) : null;
  }

  private static List<Class<?>> fromOutside(Class<?> type) {
    List<Class<?>> types =
        isInner(type) ? fromOutside(type.getEnclosingClass()) : new ArrayList<>();
    types.add(type);
    return types;
  }

  private static boolean isInner(Class<?> type) {
    return type.isMemberClass() && !Modifier.isStatic(type.getModifiers());
  }

  /**
   * Returns the HSM of a class's context; the first call creates it. This starts no context,
   * because the class may have to prepare something first.
   *
   * @return nothing if the context has no HSM
   */
  static Optional<LocalHsm> hsmOf(Class<?> testClass) {
    return find(rootOf(testClass)).map(found -> found.hsm);
  }

  /**
   * Prepares for the outermost class that uses a context. This closes a cached context if the class
   * could end otherwise with a new one, so that the order of classes does not decide.
   */
  static void beginClass(Class<?> testClass, Settings settings) {
    TestContextBootstrapper bootstrapper = BootstrapUtils.resolveTestContextBootstrapper(testClass);
    MergedContextConfiguration root = rootOf(bootstrapper.buildMergedContextConfiguration());
    ContextHsm found = find(root).orElseThrow();
    found.settings = settings;

    boolean suits = found.startUps.stream().allMatch(each -> each.suits(settings));
    if (found.context != null && (!suits || dirtiesBeforeItsEnd(testClass))) {
      OpenHsms.makeCurrent(found.hsm);
      bootstrapper
          .getBootstrapContext()
          .getCacheAwareContextLoaderDelegate()
          .closeContext(root, DirtiesContext.HierarchyMode.EXHAUSTIVE);

      // The end of these beans goes into the report, but this class has not caused it.
      found.checkAlone(root.getTestClass().getName(), FailOn.NEVER);
      found.forgetIfClosed();
    }
  }

  /**
   * Returns whether Spring closes the context while a class runs. That undoes all since the context
   * began, which for a cached one includes the set-up of this class.
   */
  private static boolean dirtiesBeforeItsEnd(Class<?> type) {
    return findAnnotation(type, DirtiesContext.class)
            .filter(each -> each.classMode() != DirtiesContext.ClassMode.AFTER_CLASS)
            .isPresent()
        || !findAnnotatedMethods(type, DirtiesContext.class, HierarchyTraversalMode.TOP_DOWN)
            .isEmpty()
        || ReflectionSupport.findNestedClasses(type, SpringContexts::isNestedTest).stream()
            .anyMatch(SpringContexts::dirties);
  }

  private static boolean isNestedTest(Class<?> type) {
    return isInner(type) && findAnnotation(type, Nested.class).isPresent();
  }

  private static boolean dirties(Class<?> type) {
    return findAnnotation(type, DirtiesContext.class).isPresent() || dirtiesBeforeItsEnd(type);
  }

  /** Judges the start-up of an HSM's context, if there has been one since the last call. */
  static Optional<Failure> checkStartUp(LocalHsm hsm, String test) {
    return HSMS.values().stream()
        .filter(each -> each.hsm == hsm)
        .findAny()
        .flatMap(each -> each.checkStartUp(test));
  }

  private static MergedContextConfiguration rootOf(Class<?> testClass) {
    return rootOf(
        BootstrapUtils.resolveTestContextBootstrapper(testClass).buildMergedContextConfiguration());
  }

  private static MergedContextConfiguration rootOf(MergedContextConfiguration configuration) {
    return configuration.getParent() == null ? configuration : rootOf(configuration.getParent());
  }

  private static Optional<ContextHsm> find(MergedContextConfiguration root) {
    for (ContextCustomizer each : root.getContextCustomizers()) {
      if (each instanceof Customizer customizer) {
        String test = root.getTestClass().getName();
        return Optional.of(
            HSMS.computeIfAbsent(
                keyOf(root),
                key ->
                    new ContextHsm(
                        Fixtures.annotated(test, customizer.mode(), customizer.shape()))));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the key of a context. A customizer without {@code equals}, such as a lambda, makes each
   * copy of a configuration differ; Spring then shares that context with no other class.
   */
  private static Object keyOf(MergedContextConfiguration root) {
    boolean isShareable = HSMS.containsKey(root) || root.equals(rootOf(root.getTestClass()));
    return isShareable ? root : root.getTestClass();
  }

  /**
   * Cleans up after contexts that Spring has closed: they were dirty, or left its cache.
   *
   * @param isInClass whether a class is still running, which keeps its HSM for the next context
   */
  static void forgetClosed(boolean isInClass) {
    for (ContextHsm each : List.copyOf(HSMS.values())) {
      each.forgetIfClosed();
      if (each.context == null && !isInClass) {
        HSMS.values().remove(each);
        Fixtures.close(each.hsm);
      }
    }
  }
}
