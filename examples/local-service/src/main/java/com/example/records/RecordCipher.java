package com.example.records;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Security;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import org.springframework.stereotype.Component;

/** Encrypts with a key in the HSM. The provider logs in with HSM_USER and HSM_PASSWORD. */
@Component
class RecordCipher {
  private static final String AES_GCM = "AES/GCM/NoPadding";
  private static final int IV_BYTES = 12;
  private static final int TAG_BITS = 128;

  private final Provider provider;
  private final Key key;

  RecordCipher() throws GeneralSecurityException, IOException, ProviderInitializationException {
    provider = new CloudHsmProvider();
    Security.addProvider(provider);

    KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
    keys.load(null, null);
    key = keys.getKey("records-key", null);
  }

  /** Returns the IV, followed by the ciphertext. */
  byte[] encrypt(byte[] record) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance(AES_GCM, provider);
    cipher.init(Cipher.ENCRYPT_MODE, key);
    byte[] ciphertext = cipher.doFinal(record);

    // The HSM generates the IV, so it is known only after doFinal.
    byte[] iv = cipher.getIV();
    return ByteBuffer.allocate(iv.length + ciphertext.length).put(iv).put(ciphertext).array();
  }

  byte[] decrypt(byte[] stored) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance(AES_GCM, provider);
    cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, stored, 0, IV_BYTES));
    return cipher.doFinal(stored, IV_BYTES, stored.length - IV_BYTES);
  }
}
