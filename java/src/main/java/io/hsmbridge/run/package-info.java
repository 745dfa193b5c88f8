/**
 * The run of tests in this JVM: the command that makes its HSMs, the requests about them, and which
 * of them a new provider gets.
 *
 * <p>Internal: it is for {@code io.hsmbridge.testing}, and the modules {@code io.hsmbridge.junit}
 * and {@code io.hsmbridge.testcontainers} of the same release.
 */
package io.hsmbridge.run;
