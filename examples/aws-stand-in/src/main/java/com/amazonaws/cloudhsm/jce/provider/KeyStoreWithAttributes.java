package com.amazonaws.cloudhsm.jce.provider;

import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.UnrecoverableKeyException;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;

public class KeyStoreWithAttributes extends KeyStore {
  private KeyStoreWithAttributes() {
    super(null, null, CloudHsmProvider.CLOUDHSM_KEYSTORE_TYPE);
  }

  public static native KeyStoreWithAttributes getInstance(String type) throws KeyStoreException;

  public native Key getKey(KeySpec spec)
      throws InvalidKeySpecException, KeyStoreException, NoSuchAlgorithmException, UnrecoverableKeyException;
}
