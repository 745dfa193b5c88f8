package com.example.signing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.testcontainers.HsmBridgeContainer;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyStore;
import java.security.Security;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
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
          .withAsAws();

  @Test
  void theHsmHasTheKeysAndTheRulesOfProduction() throws Exception {
    HSM.configureProvider();
    CloudHsmProvider provider = new CloudHsmProvider();
    Security.addProvider(provider);
    try {
      KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
      keys.load(null, null);
      Key key = keys.getKey("orders", null);
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", provider);
      cipher.init(Cipher.ENCRYPT_MODE, key);
      cipher.doFinal("an order".getBytes());
      assertThrows(Exception.class, () -> KeyGenerator.getInstance("DESede", provider).generateKey());
    } finally {
      Security.removeProvider(provider.getName());
    }
    assertEquals("payments", HSM.getUser());
    assertTrue(HSM.report().contains("encrypt"));
  }
}
