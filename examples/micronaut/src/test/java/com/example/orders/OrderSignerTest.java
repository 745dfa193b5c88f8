package com.example.orders;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micronaut.test.extensions.junit5.annotation.MicronautTest;
import jakarta.inject.Inject;
import java.security.KeyFactory;
import java.security.Signature;
import java.security.spec.X509EncodedKeySpec;
import org.junit.jupiter.api.Test;

@MicronautTest
class OrderSignerTest {
  @Inject OrderSigner signer;

  @Test
  void theJdkVerifiesASignedOrder() throws Exception {
    byte[] order = "an order".getBytes();
    byte[] signed = signer.sign(order);

    Signature verifier = Signature.getInstance("SHA256withECDSA");
    verifier.initVerify(KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(signer.publicKey())));
    verifier.update(order);
    assertTrue(verifier.verify(signed));
  }
}
