package io.hsmbridge.spi;

import static io.hsmbridge.spi.ServiceRow.row;

import io.hsmbridge.engine.Hash;
import java.util.List;

/** Message authentication codes. */
final class MacServices {

  static final List<ServiceRow> ROWS =
      List.of(
          hmac("HmacSHA1", Hash.SHA1, "1.2.840.113549.2.7"),
          hmac("HmacSHA224", Hash.SHA224, "1.2.840.113549.2.8"),
          hmac("HmacSHA256", Hash.SHA256, "1.2.840.113549.2.9"),
          hmac("HmacSHA384", Hash.SHA384, "1.2.840.113549.2.10"),
          hmac("HmacSHA512", Hash.SHA512, "1.2.840.113549.2.11"),
          row("Mac", "AESCMAC", HsmMac::cmac, "AES-CMAC"));

  private MacServices() {}

  private static ServiceRow hmac(String algorithm, Hash hash, String oid) {
    return row("Mac", algorithm, connection -> HsmMac.hmac(connection, hash), oid);
  }
}
