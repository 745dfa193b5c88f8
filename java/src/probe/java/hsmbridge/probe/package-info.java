/**
 * The probe: the JCE's conformance checks in one jar, which a team runs on its own cluster.
 *
 * <p>It is not compiled against any provider. AWS's own classes are reached by their names, because
 * their signatures may differ from hsmbridge's. The package is not below {@code io.hsmbridge},
 * because hsmbridge's provider does not count calls from there as a program's.
 */
package hsmbridge.probe;
