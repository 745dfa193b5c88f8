package com.example.signing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.hsmbridge.testing.TestHsm;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SignerTest {

  @Test
  void signsInTheHsm(TestHsm hsm) throws Exception {
    new Signer("receipts").sign(new byte[] {1, 2, 3});

    assertEquals(Map.of("sign", 1L), hsm.operations("receipts"));
  }
}
