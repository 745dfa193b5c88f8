/**
 * A provider's session with the HSM, its login, and what it tells the report on production. Only
 * {@link io.hsmbridge.connection.ExceptionMapping} turns a return code into an exception of JCA.
 *
 * <p>Internal: it may change in any release.
 */
package io.hsmbridge.connection;
