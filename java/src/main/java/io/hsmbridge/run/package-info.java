/**
 * The run of tests in this JVM: the command that makes its HSMs, which of them are open, and the
 * environment that leads the program's providers to them.
 *
 * <p>Internal: it is for {@code io.hsmbridge.testing}, and the modules {@code io.hsmbridge.junit}
 * and {@code io.hsmbridge.testcontainers} of the same release.
 */
package io.hsmbridge.run;
