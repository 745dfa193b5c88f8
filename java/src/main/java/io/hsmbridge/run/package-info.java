/**
 * The run of tests in this JVM: the HSMs that {@code hsmbridge temporary} has made for it, and the
 * environment that gives them to the program's providers.
 *
 * <p>Internal: it is for {@code io.hsmbridge.testing}, and the modules {@code io.hsmbridge.junit}
 * and {@code io.hsmbridge.testcontainers} of the same release.
 */
package io.hsmbridge.run;
