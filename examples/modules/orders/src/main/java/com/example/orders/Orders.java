package com.example.orders;

import com.example.signing.Signer;
import java.nio.charset.StandardCharsets;

/** Signs orders for a supplier, who knows the certificate of the key "orders". */
public final class Orders {
  private final Signer signer;

  public Orders() throws Exception {
    signer = new Signer("orders");
  }

  public byte[] sign(String order) throws Exception {
    return signer.sign(order.getBytes(StandardCharsets.UTF_8));
  }
}
