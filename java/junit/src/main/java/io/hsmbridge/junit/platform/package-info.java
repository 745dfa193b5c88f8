/**
 * What the JUnit Platform finds by itself, so that {@code hsmbridge.properties} applies to all
 * tests of all engines.
 *
 * <p>Internal: it may change in any release.
 */
package io.hsmbridge.junit.platform;
