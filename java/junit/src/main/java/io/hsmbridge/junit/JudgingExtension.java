package io.hsmbridge.junit;

import io.hsmbridge.fixture.ProviderJar;
import io.hsmbridge.run.Clues;
import io.hsmbridge.run.FailedTests;
import io.hsmbridge.run.LocalHsm;
import io.hsmbridge.run.LoginMode;
import io.hsmbridge.run.MissingLibrary;
import io.hsmbridge.run.OpenHsms;
import java.lang.reflect.Method;
import java.security.NoSuchProviderException;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.extension.TestWatcher;
import org.opentest4j.TestAbortedException;

/** Has the code of classes and tests judged, and fails them for its findings. */
abstract class JudgingExtension
    implements BeforeAllCallback,
        ParameterResolver,
        InvocationInterceptor,
        AfterEachCallback,
        TestWatcher,
        AfterAllCallback {

  private static final String NOT_REGISTERED =
      "The tests describe several clusters, and the program must register a provider for each. If it"
          + " does so only once, describe the cluster only in hsmbridge.properties, or give each"
          + " class its own JVM: -DreuseForks=false in Maven, forkEvery = 1 in Gradle.";

  final LoginMode mode = LoginMode.ofJvm();

  /**
   * Checks the loader of the test's class. That of Quarkus has the jar of client SDK 3 although the
   * build has excluded it.
   */
  static void requireNoSdk3(ExtensionContext context) {
    context.getTestClass().map(Class::getClassLoader).ifPresent(ProviderJar::requireNoSdk3In);
  }

  /** Gives a class or a test its HSM. This runs before each piece of its code. */
  void enter(ExtensionContext context) {}

  /** The same before a piece that is a part of one test. */
  void enterTest(ExtensionContext context) {}

  /**
   * Judges what programs have done since the last check.
   *
   * @param thrown the exception that has ended the test, or null
   */
  abstract Optional<AssertionError> check(ExtensionContext context, Throwable thrown);

  /** Makes the last check of a class or a test. */
  Optional<AssertionError> checkAtEnd(ExtensionContext context) {
    return check(context, null);
  }

  /** A class that has had a finding runs no test: Surefire would count that as a later pass. */
  @Override
  public void beforeAll(ExtensionContext context) throws Exception {
    Findings.requireNone(FailedTests.errorOf(context.getUniqueId()));
  }

  @Override
  public void interceptBeforeAllMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    enter(context);
    proceed(call, context);
    Findings.requireNone(check(context, null));
  }

  @Override
  public void interceptBeforeEachMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    proceedInTest(call, context);
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    proceedInTest(call, context);
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> call, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    proceedInTest(call, context);
  }

  @Override
  public <T> T interceptTestFactoryMethod(
      Invocation<T> call, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    return proceedInTest(call, context);
  }

  /** As with JUnit's own set-up methods, nothing is undone between the tests of a factory. */
  @Override
  public void interceptDynamicTest(
      Invocation<Void> call, DynamicTestInvocationContext test, ExtensionContext context)
      throws Throwable {
    enter(context);
    try {
      proceed(call, context);
    } catch (AssertionError e) {
      check(context, null).ifPresent(e::addSuppressed);
      testFailed(context, e);
      throw e;
    } catch (TestAbortedException e) {
      requireNoFindings(check(context, null), context);
      throw e;
    } catch (Exception e) {
      testFailed(context, e);
      throw e;
    }
    requireNoFindings(check(context, null), context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    context.getExecutionException().ifPresent(MissingLibrary::explain);
    requireNoFindings(checkAtEnd(context), context);
  }

  /** Unlike {@link #afterEach}, this also runs if a constructor or Spring's start-up has failed. */
  @Override
  public void testFailed(ExtensionContext context, Throwable failure) {
    Clues.attach(Findings.nameOf(context), failure);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    context.getExecutionException().ifPresent(MissingLibrary::explain);
    context
        .getExecutionException()
        .filter(failure -> !(failure instanceof TestAbortedException))
        .ifPresent(failure -> testFailed(context, failure));
    requireNoFindings(checkAtEnd(context), context);
  }

  /** Ends a class or a test with the error of its last check, or else with an earlier finding. */
  private static void requireNoFindings(Optional<AssertionError> last, ExtensionContext context) {
    Findings.requireNone(last);
    if (context.getExecutionException().flatMap(FailedTests::findingIn).isEmpty()) {
      Findings.requireNone(FailedTests.errorOf(context.getUniqueId()));
    }
  }

  private <T> T proceedInTest(Invocation<T> call, ExtensionContext context) throws Throwable {
    enterTest(context);
    return proceed(call, context);
  }

  /**
   * Runs the user's code. If it throws, as it does when the strict mode refuses, a finding takes
   * the first place: it has the remedy, and many tools show only the first message.
   */
  private <T> T proceed(Invocation<T> call, ExtensionContext context) throws Throwable {
    try {
      return call.proceed();
    } catch (TestAbortedException e) {
      throw e;
    } catch (Exception e) {
      if (lacksProvider(e) && hasSeveralClusters()) {
        e.addSuppressed(new IllegalStateException(NOT_REGISTERED));
      }
      throw failureFor(e, context);
    }
  }

  /**
   * Another extension may catch a finding in order to retry, so the end of the test knows it too.
   */
  private Throwable failureFor(Exception thrown, ExtensionContext context) {
    Optional<AssertionError> finding = check(context, thrown);
    if (finding.isEmpty()) {
      return thrown;
    }
    context
        .getTestClass()
        .ifPresent(type -> FailedTests.add(context.getUniqueId(), type, finding.get()));
    return finding.get();
  }

  private static boolean lacksProvider(Exception thrown) {
    return thrown instanceof NoSuchProviderException
        || thrown.getCause() instanceof NoSuchProviderException;
  }

  /**
   * Returns whether tests have the cluster of {@code hsmbridge.properties} and another, each with
   * its own providers.
   */
  private boolean hasSeveralClusters() {
    return mode == LoginMode.PROGRAM
        && OpenHsms.all().stream().anyMatch(hsm -> hsm.kind() == LocalHsm.Kind.ANNOTATED);
  }
}
