package com.example.signing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.hsmbridge.testcontainers.HsmBridgeContainer;
import io.hsmbridge.testing.Drill;
import io.hsmbridge.testing.Outcome;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyStore;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;

@Testcontainers
class ProductionTest {
  @Container
  private static final HsmBridgeContainer HSM =
      new HsmBridgeContainer(System.getProperty("image", "hsmbridge"))
          .withTwin(Path.of("src/test/production"))
          .withMode("FIPS")
          .withFindings("--expect=fips-triple-des=A test shows that FIPS mode refuses it");

  private Key key;

  @BeforeEach
  void findTheKeyOfProduction() throws Exception {
    HSM.reset();

    KeyStore keys = KeyStore.getInstance("CloudHSM", HSM.provider());
    keys.load(null, null);
    key = keys.getKey("orders", null);
  }

  @Test
  void theHsmHasTheKeysAndTheRulesOfProduction() throws Exception {
    encryptAnOrder();

    assertThrows(Exception.class, () -> KeyGenerator.getInstance("DESede", HSM.provider()).generateKey());
    assertEquals("payments", HSM.user());
    assertTrue(HSM.report().contains("encrypt"));
  }

  @Test
  void ordersAreEncryptedAgainAfterThrottling() {
    Outcome outcome = HSM.drill(Drill.THROTTLE, this::encryptAnOrder);

    assertTrue(outcome.recovered(), outcome.toString());
  }

  /** Returns the IV, which the HSM chooses, and the ciphertext. */
  private byte[][] encryptAnOrder() throws Exception {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", HSM.provider());
    cipher.init(Cipher.ENCRYPT_MODE, key);
    byte[] ciphertext = cipher.doFinal("an order".getBytes());
    return new byte[][] {cipher.getIV(), ciphertext};
  }
}
