/**
 * The JCE provider of hsmbridge, an emulated AWS CloudHSM, and a fresh HSM for each test.
 *
 * <p>The exported packages are the API. The module is open, so all its packages are reachable at
 * run time, as they were when the jar was an automatic module. Keys and specifications inherit
 * public methods from internal classes, and frameworks call those by reflection. Python calls
 * internal classes too, when it hosts the JVM.
 *
 * <p>If the JVM has the module {@code jdk.net}, the provider also asks the system which user runs
 * the daemon behind a socket. It works without that module, so it does not require it.
 *
 * @provides java.security.Provider the provider {@code CloudHSM}, for {@code keytool -addprovider}
 *     and {@code java.security}
 */
// The modules that may use the internal packages are compiled after this one.
@SuppressWarnings("module")
open module com.amazonaws.cloudhsm.jce {
  requires java.logging;

  exports com.amazonaws.cloudhsm.jce.jni;
  exports com.amazonaws.cloudhsm.jce.jni.exception;
  exports com.amazonaws.cloudhsm.jce.provider;
  exports com.amazonaws.cloudhsm.jce.provider.attributes;
  exports com.amazonaws.cloudhsm.jce.provider.authentication;
  exports com.amazonaws.cloudhsm.jce.provider.spec;
  exports io.hsmbridge.quorum;
  exports io.hsmbridge.testing;
  exports io.hsmbridge.context to
      io.hsmbridge.junit;
  exports io.hsmbridge.engine to
      io.hsmbridge.junit,
      io.hsmbridge.testcontainers;
  exports io.hsmbridge.fixture to
      io.hsmbridge.junit,
      io.hsmbridge.testcontainers;
  exports io.hsmbridge.run to
      io.hsmbridge.junit,
      io.hsmbridge.testcontainers;
  exports io.hsmbridge.text to
      io.hsmbridge.junit;

  provides java.security.Provider with
      com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
}
