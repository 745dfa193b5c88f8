package io.hsmbridge.junit;

import io.hsmbridge.context.RunningTests;
import io.hsmbridge.fixture.Fixtures;
import io.hsmbridge.run.Checkpoints;
import io.hsmbridge.run.Failure;
import io.hsmbridge.run.LocalHsm;
import io.hsmbridge.run.LoginMode;
import io.hsmbridge.run.OpenHsms;
import io.hsmbridge.run.RunChecks;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The time in which a class or a test has an HSM. Scopes nest as JUnit's contexts do, and JUnit
 * closes each with its context.
 */
@SuppressWarnings("deprecation") // before 5.13, JUnit closes only a CloseableResource
final class Scope implements AutoCloseable, ExtensionContext.Store.CloseableResource {

  private static final ExtensionContext.Namespace SCOPES =
      ExtensionContext.Namespace.create(Scope.class);

  /** Who has taken the HSM, and so who gives it up. */
  private enum Owner {
    THIS_SCOPE,
    OUTER_SCOPE,
    SPRING,
    RUN
  }

  /** The thread that has entered a scope last. */
  private static Thread lastThread;

  private final ExtensionContext context;
  private final Settings settings;
  private final Optional<Scope> outer;
  private final Owner owner;
  private final LocalHsm hsm;

  private Checkpoints.Checkpoint checkpoint;
  private Optional<AssertionError> startUpError = Optional.empty();
  private boolean hasBegun;
  private boolean isJudged;

  /**
   * Returns the scope of a class or test, with its HSM as the current one. The first call opens it.
   *
   * @return nothing if no {@link CloudHsmTest} applies
   */
  static synchronized Optional<Scope> enter(LoginMode mode, ExtensionContext context) {
    RunningTests.setPreparation(null);
    lastThread = Thread.currentThread();
    Optional<Scope> scope = find(mode, context);
    scope.ifPresent(Scope::activate);
    return scope;
  }

  /**
   * Enters a class's scope if the program creates a provider before that, as it does when another
   * extension comes first and starts it. Not at once, because the class may turn out to be
   * disabled.
   */
  static void enterOnDemand(LoginMode mode, ExtensionContext context) {
    RunningTests.setPreparation(() -> enter(mode, context));
    context.getStore(SCOPES).put(Preparation.class, new Preparation());
  }

  /** Cancels {@link #enterOnDemand} when its class ends. */
  private static final class Preparation
      implements AutoCloseable, ExtensionContext.Store.CloseableResource {
    @Override
    public void close() {
      RunningTests.setPreparation(null);
    }
  }

  /** Returns whether the current HSM is that of a test which runs in parallel. */
  static synchronized boolean isInOtherThread() {
    return lastThread != null && lastThread != Thread.currentThread();
  }

  /** Returns a scope that is open already. */
  static Optional<Scope> ifOpen(ExtensionContext context) {
    if (context.getElement().isEmpty()) {
      return context.getParent().flatMap(Scope::ifOpen);
    }
    return Optional.ofNullable(context.getStore(SCOPES).get(context.getUniqueId(), Scope.class));
  }

  private static Optional<Scope> find(LoginMode mode, ExtensionContext context) {
    // A dynamic test has no element, and belongs to the scope of its factory.
    if (context.getElement().isEmpty()) {
      return findOuter(mode, context);
    }
    return ifOpen(context).or(() -> Settings.of(mode, context).map(each -> open(context, each)));
  }

  private static Optional<Scope> findOuter(LoginMode mode, ExtensionContext context) {
    return context.getParent().flatMap(parent -> find(mode, parent));
  }

  private static Scope open(ExtensionContext context, Settings settings) {
    Scope scope = new Scope(context, settings, findOuter(settings.mode(), context));
    context.getStore(SCOPES).put(context.getUniqueId(), scope);

    if (scope.owner == Owner.SPRING && !scope.outerHsms().contains(scope.hsm)) {
      SpringContexts.beginClass(context.getRequiredTestClass(), settings);
    }

    // Without hsmbridge.properties, nobody judges the tests between annotated ones.
    if (scope.outer.isEmpty() && settings.mode() == LoginMode.FIXTURE) {
      scope.checkHsms("", FailOn.NEVER);
    }
    if (!scope.isSetUpByFramework()) {
      scope.beginChanges();
    }
    return scope;
  }

  private Scope(ExtensionContext context, Settings settings, Optional<Scope> outer) {
    this.context = context;
    this.settings = settings;
    this.outer = outer;

    Optional<LocalHsm> ofSpring = springHsm();
    Optional<LocalHsm> ofOuter = outer.map(scope -> scope.hsm).filter(this::hasShape);
    if (ofSpring.isPresent()) {
      owner = Owner.SPRING;
      hsm = ofSpring.get();
    } else if (ofOuter.isPresent()) {
      owner = Owner.OUTER_SCOPE;
      hsm = ofOuter.get();
    } else if (settings.describeRunHsm()) {
      owner = Owner.RUN;
      hsm = Fixtures.ofRun();
    } else {
      owner = Owner.THIS_SCOPE;
      hsm = IdleHsms.take(settings, Findings.nameOf(context));
    }
  }

  /** Returns whether beans are created after this scope opens. Their keys must not be undone. */
  private boolean isSetUpByFramework() {
    return owner == Owner.SPRING
        || owner != Owner.THIS_SCOPE
            && settings.mode() == LoginMode.PROGRAM
            && Framework.of(context).isPresent();
  }

  /** Returns the HSMs of the scopes around this one. */
  private List<LocalHsm> outerHsms() {
    List<LocalHsm> hsms = outer.map(Scope::outerHsms).orElseGet(ArrayList::new);
    outer.ifPresent(scope -> hsms.add(scope.hsm));
    return hsms;
  }

  private boolean hasShape(LocalHsm other) {
    return settings.shape().equals(other.shape());
  }

  /** Returns the HSM of the application context, if Spring runs this class with its own HSM. */
  private Optional<LocalHsm> springHsm() {
    if (!Framework.SPRING.runs(context)) {
      return Optional.empty();
    }

    boolean isTest = context.getTestMethod().isPresent();
    boolean isInOwnContext =
        isTest && outer.filter(scope -> scope.owner == Owner.SPRING).isPresent();
    if (settings.describeRunHsm() && !isInOwnContext) {
      return Optional.empty();
    }

    Optional<LocalHsm> found =
        isTest
            ? outer.map(scope -> scope.hsm)
            : SpringContexts.hsmOf(context.getRequiredTestClass());
    if (found.filter(this::hasShape).isEmpty()) {
      throw new ExtensionConfigurationException(
          "The @CloudHsmTest of "
              + Findings.nameOf(context)
              + " describes another cluster than its Spring context has. Put the annotation on the"
              + " class that declares the test, or move the test into a class of its own.");
    }
    return found;
  }

  private void activate() {
    OpenHsms.makeCurrent(hsm);
    settings.declareOn(hsm);
  }

  /** Marks the state to which the end of this scope returns. Only the first call counts. */
  void beginChanges() {
    checkStartUp(context);
    if (level() != settings.failOn()) {
      startUpError = check(context, null);
    }
    hasBegun = true;

    boolean isClassOnRunHsm = owner == Owner.RUN && context.getTestMethod().isEmpty();
    boolean isUndone =
        owner == Owner.THIS_SCOPE
            || settings.rollback()
            || isClassOnRunHsm && settings.test().isPresent();
    if (checkpoint == null && isUndone) {
      checkpoint = hsm.checkpoints().save();
    }
  }

  /**
   * Judges what programs have done since the last check.
   *
   * @param test this scope's context, or that of one of its dynamic tests
   * @param thrown the exception that has ended the test, or null
   * @return the error for the findings that fail the test
   */
  Optional<AssertionError> check(ExtensionContext test, Throwable thrown) {
    checkStartUp(test);
    Optional<AssertionError> ofStartUp = startUpError;
    startUpError = Optional.empty();

    Optional<AssertionError> own =
        checkHsms(Findings.nameOf(test), level())
            .map(failure -> Findings.errorFor(failure, settings.mode(), test, thrown));
    ofStartUp.ifPresent(
        error ->
            own.map(Throwable.class::cast)
                .or(() -> Optional.ofNullable(thrown))
                .ifPresent(error::addSuppressed));
    return ofStartUp.or(() -> own);
  }

  /**
   * Judges this scope's HSM, and what programs have done with the providers of others.
   *
   * @throws IllegalStateException once, if a test has closed the HSM: its findings would go unseen
   */
  private Optional<Failure> checkHsms(String test, FailOn failOn) {
    if (hsm.hasJustClosed()) {
      throw new IllegalStateException(OpenHsms.CLOSED_BY_A_TEST);
    }
    if (!hsm.isOpen()) {
      return Optional.empty();
    }

    List<LocalHsm> around = outerHsms();
    List<LocalHsm> allowed =
        OpenHsms.all().stream().filter(other -> hasShape(other) || around.contains(other)).toList();
    return RunChecks.check(test, failOn.word(), hsm, allowed);
  }

  /**
   * Other classes share an application on the run's HSM, so a milder level must not hide its start.
   */
  private FailOn level() {
    boolean isSharedStart = !hasBegun && owner != Owner.SPRING && isSetUpByFramework();
    FailOn ofRun = Settings.ofRun(settings.mode()).failOn();
    return isSharedStart && ofRun.compareTo(settings.failOn()) < 0 ? ofRun : settings.failOn();
  }

  /** Keeps the findings of Spring's start-up apart from the test's, for the next check. */
  private void checkStartUp(ExtensionContext test) {
    if (owner == Owner.SPRING && startUpError.isEmpty()) {
      startUpError =
          SpringContexts.checkStartUp(hsm, Findings.nameOf(test))
              .map(failure -> Findings.errorFor(failure, settings.mode(), test, null));
    }
  }

  /** Makes the last check of this scope. Only the first call counts. */
  Optional<AssertionError> checkAtEnd() {
    if (isJudged) {
      return Optional.empty();
    }
    isJudged = true;
    return check(context, null);
  }

  @Override
  public void close() {
    try {
      // JUnit skips its callbacks if a constructor fails. The next test must not get the findings.
      // Spring's own last callback may come after ours, and pause or close the context.
      boolean isSpringClass = owner == Owner.SPRING && context.getTestMethod().isEmpty();
      Findings.requireNone(isSpringClass ? check(context, null) : checkAtEnd());
    } finally {
      release();
    }
  }

  /** Even an HSM whose process has died must leave the JVM to the next class. */
  private void release() {
    try {
      giveUpHsm();
    } finally {
      OpenHsms.suspendAnnotated();
      outer.filter(scope -> scope.hsm.isOpen()).ifPresent(Scope::activate);
    }
  }

  private void giveUpHsm() {
    if (checkpoint != null) {
      hsm.checkpoints().restore(checkpoint);
    }
    if (owner == Owner.THIS_SCOPE) {
      IdleHsms.add(hsm);
    }
    if (owner == Owner.RUN) {
      Settings.ofRun(settings.mode()).declareOn(hsm);
    }
    if (owner == Owner.SPRING) {
      SpringContexts.forgetClosed(outer.isPresent());
    }
  }
}
