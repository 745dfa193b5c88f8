package com.example.signing;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Security;
import java.security.Signature;

/** Signs with an EC key of the HSM. The provider logs in with HSM_USER and HSM_PASSWORD. */
public final class Signer {
  private final PrivateKey key;

  /** Finds the key with this label. */
  public Signer(String label) throws Exception {
    if (Security.getProvider(CloudHsmProvider.PROVIDER_NAME) == null) {
      Security.addProvider(new CloudHsmProvider());
    }

    KeyStore keys = KeyStore.getInstance(CloudHsmProvider.CLOUDHSM_KEYSTORE_TYPE);
    keys.load(null, null);
    key = (PrivateKey) keys.getKey(label, null);
  }

  public byte[] sign(byte[] data) throws GeneralSecurityException {
    Signature signature = Signature.getInstance("SHA256withECDSA", CloudHsmProvider.PROVIDER_NAME);
    signature.initSign(key);
    signature.update(data);
    return signature.sign();
  }
}
