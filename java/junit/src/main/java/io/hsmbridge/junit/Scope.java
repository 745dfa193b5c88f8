package io.hsmbridge.junit;

import io.hsmbridge.testing.TemporaryHsm;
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
    SPRING
  }

  private final ExtensionContext context;
  private final Settings settings;
  private final Optional<Scope> outer;
  private final Owner owner;
  private final ManagedHsm hsm;

  private ManagedHsm.Checkpoint checkpoint;
  private Optional<AssertionError> startUpError = Optional.empty();
  private boolean isJudged;

  /**
   * Returns the scope of a class or test, with its HSM as the current one. The first call opens it.
   *
   * @return nothing if no {@link CloudHsmTest} applies
   */
  static Optional<Scope> enter(ExtensionContext context) {
    Optional<Scope> scope = find(context);
    scope.ifPresent(Scope::activate);
    return scope;
  }

  /** Returns a scope that is open already. */
  static Optional<Scope> ifOpen(ExtensionContext context) {
    return Optional.ofNullable(context.getStore(SCOPES).get(context.getUniqueId(), Scope.class));
  }

  private static Optional<Scope> find(ExtensionContext context) {
    // A dynamic test has no element, and belongs to the scope of its factory.
    if (context.getElement().isEmpty()) {
      return context.getParent().flatMap(Scope::find);
    }
    return ifOpen(context).or(() -> Settings.of(context).map(each -> open(context, each)));
  }

  private static Scope open(ExtensionContext context, Settings settings) {
    Scope scope = new Scope(context, settings, context.getParent().flatMap(Scope::find));
    context.getStore(SCOPES).put(context.getUniqueId(), scope);

    if (scope.owner == Owner.SPRING && !scope.isInsideUserOf(scope.hsm)) {
      SpringContexts.beginClass(context.getRequiredTestClass(), settings);
    }

    // Spring creates its beans after the test's instance, and their keys must not be undone.
    if (scope.owner != Owner.SPRING) {
      scope.beginChanges();
    }
    return scope;
  }

  private Scope(ExtensionContext context, Settings settings, Optional<Scope> outer) {
    this.context = context;
    this.settings = settings;
    this.outer = outer;

    Optional<ManagedHsm> ofSpring = springHsm();
    Optional<ManagedHsm> ofOuter = outer.map(scope -> scope.hsm).filter(this::hasShape);
    if (ofSpring.isPresent()) {
      owner = Owner.SPRING;
      hsm = ofSpring.get();
    } else if (ofOuter.isPresent()) {
      owner = Owner.OUTER_SCOPE;
      hsm = ofOuter.get();
    } else {
      owner = Owner.THIS_SCOPE;
      hsm = IdleHsms.take(settings.shape(), Findings.nameOf(context));
    }
  }

  private boolean isInsideUserOf(ManagedHsm used) {
    return outer.filter(scope -> scope.hsm == used || scope.isInsideUserOf(used)).isPresent();
  }

  private boolean hasShape(ManagedHsm other) {
    return other.shape().equals(settings.shape());
  }

  /** Returns the HSM of the application context, if Spring runs this class. */
  private Optional<ManagedHsm> springHsm() {
    if (!SpringDetector.runs(context)) {
      return Optional.empty();
    }

    Optional<ManagedHsm> found =
        context.getTestMethod().isPresent()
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
    hsm.makeCurrent();
    hsm.declare(settings);
  }

  TemporaryHsm hsm() {
    return hsm.temporaryHsm();
  }

  /** Marks the state to which the end of this scope returns. Only the first call counts. */
  void beginChanges() {
    checkStartUp(context);

    boolean isUndone = owner == Owner.THIS_SCOPE || settings.test().rollback();
    if (checkpoint == null && isUndone) {
      checkpoint = hsm.save();
    }
  }

  /**
   * Judges what programs have done since the last check.
   *
   * @param test this scope's context, or that of one of its dynamic tests
   * @return the error for the findings that fail the test
   */
  Optional<AssertionError> check(ExtensionContext test) {
    checkStartUp(test);
    Optional<AssertionError> ofStartUp = startUpError;
    startUpError = Optional.empty();

    Optional<AssertionError> own =
        hsm.check(Findings.nameOf(test), settings.test().failOn())
            .map(failure -> Findings.errorFor(failure, test));
    ofStartUp.ifPresent(error -> own.ifPresent(error::addSuppressed));
    return ofStartUp.or(() -> own);
  }

  /** Keeps the findings of Spring's start-up apart from the test's, for the next check. */
  private void checkStartUp(ExtensionContext test) {
    if (owner == Owner.SPRING && startUpError.isEmpty()) {
      startUpError =
          SpringContexts.checkStartUp(hsm, Findings.nameOf(test))
              .map(failure -> Findings.errorFor(failure, test));
    }
  }

  /** Throws the error of {@link #check}. */
  void requireNoFindings(ExtensionContext test) {
    Optional<AssertionError> error = check(test);
    if (error.isPresent()) {
      throw error.get();
    }
  }

  /** Requires no findings at the end of the scope. Only the first call counts. */
  void judge() {
    if (!isJudged) {
      isJudged = true;
      requireNoFindings(context);
    }
  }

  @Override
  public void close() {
    try {
      // JUnit skips its callbacks if a constructor fails. The next test must not get the findings.
      judge();
    } finally {
      release();
    }
  }

  private void release() {
    if (checkpoint != null) {
      hsm.restore(checkpoint);
    }
    if (owner == Owner.THIS_SCOPE) {
      IdleHsms.add(hsm);
    }
    if (owner == Owner.SPRING) {
      SpringContexts.forgetClosed(outer.isPresent());
    }

    ManagedHsm.suspendCurrent();
    outer.filter(scope -> scope.hsm.isOpen()).ifPresent(Scope::activate);
  }
}
