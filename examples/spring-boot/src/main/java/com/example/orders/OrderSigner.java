package com.example.orders;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import org.springframework.stereotype.Service;

/** Signs orders with a key that stays in the HSM. */
@Service
class OrderSigner {
  private final Hsm hsm;
  private final KeyPair keys;

  OrderSigner(Hsm hsm) throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", hsm.provider());
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    this.hsm = hsm;
    this.keys = generator.generateKeyPair();
  }

  byte[] sign(byte[] order) throws GeneralSecurityException {
    Signature signature = Signature.getInstance("SHA256withECDSA", hsm.provider());
    signature.initSign(keys.getPrivate());
    signature.update(order);
    return signature.sign();
  }

  byte[] publicKey() {
    return keys.getPublic().getEncoded();
  }
}
