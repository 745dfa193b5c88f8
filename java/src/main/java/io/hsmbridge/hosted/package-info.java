/**
 * The bridge through JPype: carries operations to the Python process that hosts this JVM. {@link
 * io.hsmbridge.hosted.InProcess} is the Java side, and {@code bridge/jvm/engine.py} the Python
 * side.
 *
 * <p>Internal: it may change in any release.
 */
package io.hsmbridge.hosted;
