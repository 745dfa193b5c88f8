package io.hsmbridge.spi;

import java.util.List;

/** Parameters of ciphers, signatures and keys, with the same names as in the JDK. */
final class ParameterServices {

  /** BouncyCastle also asks by the names of the signatures. */
  private static final String[] PSS_NAMES = {
    "PSS", "1.2.840.113549.1.1.10",
    "SHA1withRSA/PSS", "SHA1withRSAandMGF1",
    "SHA224withRSA/PSS", "SHA224withRSAandMGF1",
    "SHA256withRSA/PSS", "SHA256withRSAandMGF1",
    "SHA384withRSA/PSS", "SHA384withRSAandMGF1",
    "SHA512withRSA/PSS", "SHA512withRSAandMGF1",
  };

  static final List<ServiceRow> ROWS =
      List.of(
          parameters("AES", "2.16.840.1.101.3.4.1").notInAws("algorithm-parameters"),
          parameters("DESede", "TripleDES").notInAws("algorithm-parameters"),
          parameters("GCM", CipherServices.GCM_NAMES).notInAws("algorithm-parameters"),
          parameters("OAEP", "1.2.840.113549.1.1.7").notInAws("algorithm-parameters"),
          parameters("RSASSA-PSS", PSS_NAMES).notInAws("algorithm-parameters"),
          parameters("EC", KeyServices.EC_NAMES).notInAws("algorithm-parameters"));

  private ParameterServices() {}

  private static Algorithm parameters(String algorithm, String... aliases) {
    return Algorithm.of(
        "AlgorithmParameters",
        algorithm,
        connection -> new SoftwareParameters(connection, algorithm),
        aliases);
  }
}
