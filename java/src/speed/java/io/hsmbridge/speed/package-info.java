/**
 * The Java side of {@code hsmbridge speed}: it repeats operations with one provider, and reports
 * their number and time. Python starts {@link io.hsmbridge.speed.Speed} once for each provider.
 *
 * <p>Internal: it may change in any release.
 */
package io.hsmbridge.speed;
