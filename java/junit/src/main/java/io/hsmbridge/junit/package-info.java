/**
 * The extension for JUnit 5 and 6: {@link io.hsmbridge.junit.CloudHsmTest} gives tests an emulated
 * AWS CloudHSM, and fails those that would fail in production. The guide is docs/testing/junit.md.
 *
 * <h2>The file hsmbridge.properties</h2>
 *
 * <p>With this file among the test resources, all tests share one HSM, and need no annotation. The
 * HSM starts with the first provider of any class loader, or before the tests if the file declares
 * keys or files. The application's provider stays registered and logged in. If a later test runs
 * the start-up code again, its provider replaces the old one, and its login succeeds.
 *
 * <p>Tests read the first {@code hsmbridge.properties} on their class path. It may be in another
 * module's jar, with the keystores and twins that it names; see
 * docs/testing/builds.md#share-one-file.
 *
 * <p>A line such as {@code keystore = target/keys.p12} chooses a path for one of hsmbridge's files.
 * hsmbridge never overwrites a file there that it has not written. Only one JVM at a time can use
 * the path: a second fork waits three seconds for it, and then fails. With several forks, read the
 * path from a system property such as {@code hsmbridge.keystore} instead.
 *
 * <p>Tests never connect to a real cluster. They connect only to an hsmbridge that they have
 * started, that has hsmbridge's own CA, or that hsmbridge's variables name.
 *
 * <h2>What a finding fails</h2>
 *
 * <p>With JUnit 5 or 6 and with Spock, a finding fails the test that caused it. One from {@code
 * BeforeAll} or {@code AfterAll} fails the class. With another engine, such as Cucumber or JUnit
 * 4's, the run fails at its end, and names the test. Findings in start-up code and in AWS's API
 * count too. If tests run in parallel within one JVM, a finding may fail another test that runs at
 * the same time.
 *
 * <p>If the JVM repeats such a test, as for Surefire's {@code rerunFailingTestsCount}, the test
 * fails again. With Gradle 8, the plugin test-retry can hide a failure of the run. Use Gradle 9.3
 * or newer, or set {@code failOnPassedAfterRetry = true}.
 *
 * <p>Only the report at the end of the JVM has {@code too-few-hsms}, and the findings of beans that
 * close at that time. To fail for them too, check the report as in docs/testing/ci.md.
 *
 * <h2>Frameworks</h2>
 *
 * <p>All of Spring's contexts share the HSM of {@code hsmbridge.properties}. A test class whose
 * annotation describes another cluster gets another context. The HSM of that context lasts as long
 * as Spring caches the context.
 *
 * <p>Spring may pause, resume or evict a context while another test class runs. The beans of that
 * context then still use their own HSM, and the findings that their own test class has accepted or
 * expected still pass. Any other finding fails the running test if that test uses the same HSM.
 * Otherwise it fails the run.
 *
 * <p>If a finding stops Spring's start, Maven prints the finding at the end, below "There was an
 * error in the forked process".
 *
 * <p>Quarkus starts one application for all classes, so describe the cluster only in the file.
 *
 * <p>Micronaut starts the application again for each class. It then finds the persistent keys of
 * its last start, as in production.
 */
package io.hsmbridge.junit;
