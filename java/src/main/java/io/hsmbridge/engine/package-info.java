/**
 * The operations of an HSM as messages to Python, and their errors. Java calls Python only through
 * {@link io.hsmbridge.engine.Engine}: with JPype in the package {@code hosted}, or else with a
 * daemon in {@code socket}.
 *
 * <p>Internal: it may change in any release.
 */
package io.hsmbridge.engine;
