/**
 * What any class of the provider can say for the report, even one that has no connection.
 *
 * <p>Internal: it may change in any release.
 */
package io.hsmbridge.finding;
