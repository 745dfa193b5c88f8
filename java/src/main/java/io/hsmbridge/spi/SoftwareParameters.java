package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.software.Software;
import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.AlgorithmParametersSpi;
import java.security.NoSuchAlgorithmException;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.InvalidParameterSpecException;

/**
 * Parameters of algorithms, which another provider encodes; programs ask the provider of the key
 * for them.
 */
final class SoftwareParameters extends AlgorithmParametersSpi {

  /** Null unless the program has asked this provider for them. */
  ParameterRequest request;

  private final AlgorithmParameters parameters;
  private final Failures failures;

  SoftwareParameters(Connection connection, String algorithm) throws NoSuchAlgorithmException {
    failures = new Failures(connection, "AlgorithmParameters");
    parameters = Software.parameters(algorithm);
  }

  @Override
  protected void engineInit(AlgorithmParameterSpec spec) throws InvalidParameterSpecException {
    try {
      parameters.init(spec);
    } catch (Exception e) {
      failures.recordInit("init", e, null);
      throw e;
    }
  }

  @Override
  protected void engineInit(byte[] encoded) throws IOException {
    try {
      parameters.init(encoded);
    } catch (Exception e) {
      failures.recordInit("init", e, null);
      throw e;
    }
  }

  @Override
  protected void engineInit(byte[] encoded, String format) throws IOException {
    try {
      parameters.init(encoded, format);
    } catch (Exception e) {
      failures.recordInit("init", e, null);
      throw e;
    }
  }

  @Override
  protected <T extends AlgorithmParameterSpec> T engineGetParameterSpec(Class<T> kind)
      throws InvalidParameterSpecException {
    if (kind == ParameterRequest.class) {
      return kind.cast(request);
    }
    try {
      return parameters.getParameterSpec(kind);
    } catch (Exception e) {
      failures.record("getParameterSpec", e);
      throw e;
    }
  }

  @Override
  protected byte[] engineGetEncoded() throws IOException {
    try {
      return parameters.getEncoded();
    } catch (Exception e) {
      failures.record("getEncoded", e);
      throw e;
    }
  }

  @Override
  protected byte[] engineGetEncoded(String format) throws IOException {
    try {
      return parameters.getEncoded(format);
    } catch (Exception e) {
      failures.record("getEncoded", e);
      throw e;
    }
  }

  @Override
  protected String engineToString() {
    return parameters.toString();
  }
}
