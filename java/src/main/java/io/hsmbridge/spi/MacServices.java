package io.hsmbridge.spi;

import io.hsmbridge.engine.Hash;
import java.util.List;

/** Message authentication codes. */
final class MacServices {

  static final List<ServiceRow> ROWS =
      List.of(
          hmac("HmacSHA1", Hash.SHA1, "1.2.840.113549.2.7").inAws(),
          hmac("HmacSHA224", Hash.SHA224, "1.2.840.113549.2.8").inAws(),
          hmac("HmacSHA256", Hash.SHA256, "1.2.840.113549.2.9").inAws(),
          hmac("HmacSHA384", Hash.SHA384, "1.2.840.113549.2.10").inAws(),
          hmac("HmacSHA512", Hash.SHA512, "1.2.840.113549.2.11").inAws(),
          Algorithm.of("Mac", "AESCMAC", HsmMac::cmac, "AES-CMAC").inAws());

  private MacServices() {}

  private static Algorithm hmac(String algorithm, Hash hash, String oid) {
    return Algorithm.of("Mac", algorithm, connection -> HsmMac.hmac(connection, hash), oid);
  }
}
