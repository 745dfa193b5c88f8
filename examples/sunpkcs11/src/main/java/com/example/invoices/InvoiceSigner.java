package com.example.invoices;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.security.cert.Certificate;

/** Signs invoices through the JDK's SunPKCS11. It needs no jar of AWS or of hsmbridge. */
public class InvoiceSigner {
  private static final String ALIAS = "invoices";

  private final Provider provider;
  private final PrivateKey key;
  private final Certificate certificate;

  /** Logs in with a PIN of the form {@code user:password}, and finds the key once. */
  public InvoiceSigner(String configuration, char[] pin) throws GeneralSecurityException, IOException {
    provider = Security.getProvider("SunPKCS11").configure(configuration);
    KeyStore keys = KeyStore.getInstance("PKCS11", provider);
    keys.load(null, pin);

    key = (PrivateKey) keys.getKey(ALIAS, null);
    certificate = keys.getCertificate(ALIAS);
  }

  public byte[] sign(byte[] invoice) throws GeneralSecurityException {
    Signature signature = Signature.getInstance("SHA256withRSA", provider);
    signature.initSign(key);
    signature.update(invoice);
    return signature.sign();
  }

  public Certificate certificate() {
    return certificate;
  }
}
