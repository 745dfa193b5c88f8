/**
 * All that the provider knows about the program around it. Tests have an {@link
 * io.hsmbridge.environment.Environment} of their own, so the provider never asks whether one runs.
 *
 * <p>Internal: it may change in any release.
 */
package io.hsmbridge.environment;
