/**
 * What the provider knows about the tests around it: which of them run, and their file {@code
 * hsmbridge.properties}. All copies of the provider's classes in a JVM know the same.
 *
 * <p>Internal: it may change in any release.
 */
package io.hsmbridge.context;
