/**
 * Questions about the caller that only the stack can answer. No other package reads the stack, or
 * knows the JDK's private methods.
 *
 * <p>A new JDK may change an answer without an error. So the tests in {@code tests/provider/caller}
 * ask each question on each JDK.
 *
 * <p>Internal: it may change in any release.
 */
package io.hsmbridge.caller;
