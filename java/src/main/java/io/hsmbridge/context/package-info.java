/**
 * What the fixtures know about the tests of this JVM, such as which of them run. All copies of
 * these classes in a JVM know the same.
 *
 * <p>Internal: it may change in any release.
 */
package io.hsmbridge.context;
