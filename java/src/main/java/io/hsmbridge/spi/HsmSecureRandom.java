package io.hsmbridge.spi;

import io.hsmbridge.caller.Calls;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.software.Software;
import io.hsmbridge.software.SoftwareOnlyThreads;
import java.io.NotSerializableException;
import java.security.SecureRandomSpi;

/**
 * Random bytes of the HSM. Another provider generates them for TLS connections with the HSM itself,
 * and for {@code new SecureRandom()} while nobody is logged in, because the whole JVM depends on it
 * if this provider comes first.
 */
final class HsmSecureRandom extends SecureRandomSpi {

  private static final long serialVersionUID = 1L;
  private static final int MAX_REQUEST = 1 << 16;

  private final transient Connection connection;
  private final transient Failures failures;
  private final transient boolean anySource = Calls.isInNewSecureRandom();

  HsmSecureRandom(Connection connection) {
    this.connection = connection;
    this.failures = new Failures(connection, "SecureRandom");
  }

  /** Does nothing: the HSM seeds its generator itself. */
  @Override
  protected void engineSetSeed(byte[] seed) {}

  @Override
  protected void engineNextBytes(byte[] bytes) {
    if (SoftwareOnlyThreads.isMarked() || anySource && !connection.isOpen()) {
      Software.nextBytes(bytes);
      return;
    }

    try {
      for (int filled = 0; filled < bytes.length; ) {
        byte[] some = connection.engine().random(Math.min(MAX_REQUEST, bytes.length - filled));
        System.arraycopy(some, 0, bytes, filled, some.length);
        filled += some.length;
      }
    } catch (HsmException e) {
      if (!anySource || e.code() != ReturnCodes.USER_NOT_LOGGED_IN) {
        throw failures.record("nextBytes", ExceptionMapping.unchecked(e));
      }
      Software.nextBytes(bytes);
    }
  }

  @Override
  protected byte[] engineGenerateSeed(int count) {
    byte[] seed = new byte[count];
    engineNextBytes(seed);
    return seed;
  }

  private Object writeReplace() throws NotSerializableException {
    throw failures.record(
        "writeReplace",
        Refusal.ofThisProvider(
            "serialising a SecureRandom",
            new NotSerializableException("The random number generator stays in the HSM.")));
  }
}
