package com.example.invoices;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.security.Signature;
import org.junit.jupiter.api.Test;

class InvoiceSignerTest {

  @Test
  void theJdkVerifiesASignedInvoice() throws Exception {
    InvoiceSigner signer = new InvoiceSigner("src/test/resources/pkcs11.cfg", "billing:test-password".toCharArray());
    byte[] invoice = "an invoice".getBytes();

    Signature verifier = Signature.getInstance("SHA256withRSA");
    verifier.initVerify(signer.certificate());
    verifier.update(invoice);
    assertTrue(verifier.verify(signer.sign(invoice)));
  }
}
