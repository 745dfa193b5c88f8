/**
 * What all key objects share. A key in the HSM is a handle and public attributes, never secret
 * bytes. The class of each kind of key is in AWS's package.
 *
 * <p>Internal: it may change in any release.
 */
package io.hsmbridge.key;
