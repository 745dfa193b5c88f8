package com.example.orders;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.KeyStore;
import java.security.Signature;
import java.security.cert.Certificate;
import org.junit.jupiter.api.Test;

class OrdersIT {

  @Test
  void theSupplierAcceptsTheSignature() throws Exception {
    byte[] signature = new Orders().sign("3 chairs");

    Signature supplier = Signature.getInstance("SHA256withECDSA", "SunEC");
    supplier.initVerify(knownCertificate());
    supplier.update("3 chairs".getBytes(StandardCharsets.UTF_8));
    assertTrue(supplier.verify(signature));
  }

  /** The HSM has imported its key from the same keystore. */
  private static Certificate knownCertificate() throws Exception {
    KeyStore keys = KeyStore.getInstance("PKCS12");
    try (InputStream file = OrdersIT.class.getResourceAsStream("/test-keys.p12")) {
      keys.load(file, "changeit".toCharArray());
    }
    return keys.getCertificate("orders");
  }
}
