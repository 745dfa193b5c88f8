package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyReferenceSpec;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.finding.Outbox;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.spi.AttributeSearch;
import io.hsmbridge.spi.HsmKeyStoreSpi;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.KeyStoreSpi;
import java.security.NoSuchAlgorithmException;
import java.security.NoSuchProviderException;
import java.security.Provider;
import java.security.Security;
import java.security.UnrecoverableKeyException;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.util.List;

/**
 * The keystore {@code CloudHSM}, which also finds keys by their attributes or key reference,
 * including session keys and public keys.
 *
 * <pre>
 * KeyStoreWithAttributes store = KeyStoreWithAttributes.getInstance("CloudHSM");
 * store.load(null, null);
 * Key key = store.getKey(new KeyAttributesMapBuilder().put(KeyAttribute.LABEL, "my key").build());
 * </pre>
 */
public class KeyStoreWithAttributes extends KeyStore {

  private final AttributeSearch search;
  private final Failures failures;

  private KeyStoreWithAttributes(KeyStoreSpi spi, Provider provider, String type) {
    super(spi, provider, type);
    search = ((HsmKeyStoreSpi) spi).search();
    failures = ((HsmKeyStoreSpi) spi).failures();
  }

  /**
   * Returns a keystore of the first registered {@link CloudHsmProvider}.
   *
   * @param type {@link CloudHsmProvider#CLOUDHSM_KEYSTORE_TYPE}, in any letter case; not null
   * @return a new keystore; call {@code load} before you use it
   * @throws KeyStoreException if no such provider is registered, or the type is wrong
   */
  public static KeyStoreWithAttributes getInstance(String type) throws KeyStoreException {
    for (Provider provider : Security.getProviders()) {
      if (provider instanceof CloudHsmProvider && provider.getService("KeyStore", type) != null) {
        return getInstance(type, provider);
      }
    }
    throw Outbox.failed(
        "KeyStoreWithAttributes.getInstance",
        Refusal.ofAnyProvider(
            new KeyStoreException(
                "No registered provider has a keystore "
                    + type
                    + " with attributes. Register a CloudHsmProvider, and ask for"
                    + " the type "
                    + CloudHsmProvider.CLOUDHSM_KEYSTORE_TYPE
                    + ".")));
  }

  /**
   * Returns a keystore of a given provider.
   *
   * @param type {@link CloudHsmProvider#CLOUDHSM_KEYSTORE_TYPE}, in any letter case; not null
   * @param provider a {@link CloudHsmProvider}, registered or not
   * @return a new keystore; call {@code load} before you use it
   * @throws KeyStoreException if it is another kind of provider, or the type is wrong
   * @throws IllegalArgumentException if the provider is null
   */
  public static KeyStoreWithAttributes getInstance(String type, Provider provider)
      throws KeyStoreException {
    if (provider == null) {
      throw Outbox.failed(
          "KeyStoreWithAttributes.getInstance",
          Refusal.ofAnyProvider(new IllegalArgumentException("missing provider")));
    }

    Provider.Service service = provider.getService("KeyStore", type);
    if (!(provider instanceof CloudHsmProvider) || service == null) {
      throw Outbox.failed(
          "KeyStoreWithAttributes.getInstance",
          Refusal.ofAnyProvider(
              new KeyStoreException(
                  "The provider "
                      + provider.getName()
                      + " has no keystore "
                      + type
                      + " with attributes. Ask a"
                      + " CloudHsmProvider for the type "
                      + CloudHsmProvider.CLOUDHSM_KEYSTORE_TYPE
                      + ".")));
    }

    try {
      return new KeyStoreWithAttributes((KeyStoreSpi) service.newInstance(null), provider, type);
    } catch (NoSuchAlgorithmException e) {
      throw new KeyStoreException(e.getMessage(), e);
    }
  }

  /**
   * Returns a keystore of the registered provider with a given name.
   *
   * @param type {@link CloudHsmProvider#CLOUDHSM_KEYSTORE_TYPE}, in any letter case; not null
   * @param provider {@link CloudHsmProvider#PROVIDER_NAME}, or the identifier of a provider's
   *     cluster
   * @return a new keystore; call {@code load} before you use it
   * @throws KeyStoreException if it is another kind of provider, or the type is wrong
   * @throws NoSuchProviderException if no registered provider has the name
   * @throws IllegalArgumentException if the name is null or empty
   */
  public static KeyStoreWithAttributes getInstance(String type, String provider)
      throws KeyStoreException, NoSuchProviderException {
    if (provider == null || provider.isEmpty()) {
      throw Outbox.failed(
          "KeyStoreWithAttributes.getInstance",
          Refusal.ofAnyProvider(new IllegalArgumentException("missing provider")));
    }
    Provider registered = Security.getProvider(provider);
    if (registered == null) {
      throw Outbox.failed(
          "KeyStoreWithAttributes.getInstance",
          Refusal.ofAnyProvider(new NoSuchProviderException("no such provider: " + provider)));
    }
    return getInstance(type, registered);
  }

  /**
   * Finds the only key that matches. Each call asks the HSM, so keep the key if you need it again.
   *
   * @param spec a {@link KeyAttributesMap}, whose attributes the key must all have, or a {@link
   *     KeyReferenceSpec}
   * @return the key; null if the user sees no such key
   * @throws UnrecoverableKeyException if several keys have the attributes
   * @throws InvalidKeySpecException if the specification is of another kind, or has an attribute
   *     that is secret or not valid
   * @throws KeyStoreException if the keystore is not loaded
   * @throws NoSuchAlgorithmException never; declared like {@link KeyStore#getKey}
   * @throws com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException if nobody is logged in
   * @throws com.amazonaws.cloudhsm.jce.jni.exception.ProviderException if the connection with the
   *     HSM is lost
   */
  public Key getKey(KeySpec spec)
      throws InvalidKeySpecException,
          KeyStoreException,
          NoSuchAlgorithmException,
          UnrecoverableKeyException {
    try {
      requireLoaded();
      return search.getKey(spec);
    } catch (Exception e) {
      failures.record("getKey", e);
      throw e;
    }
  }

  /**
   * Links the class files that were compiled against AWS's older jars.
   *
   * <p>AWS's jar has only {@link #getKey(KeySpec)} now, and a compiler must choose the same method
   * with both jars. So both builds flag this method as a synthetic bridge: compilers do not see it,
   * and Mockito lets it call the other one. They find it by its code, which must only forward.
   *
   * @param attributes the attributes that the key must all have
   * @return as {@link #getKey(KeySpec)}
   * @throws InvalidKeySpecException as that method
   * @throws KeyStoreException as that method
   * @throws NoSuchAlgorithmException as that method
   * @throws UnrecoverableKeyException as that method
   * @hidden
   */
  @Deprecated
  public Key getKey(KeyAttributesMap attributes)
      throws InvalidKeySpecException,
          KeyStoreException,
          NoSuchAlgorithmException,
          UnrecoverableKeyException {
    return getKey((KeySpec) attributes);
  }

  /**
   * Finds all keys that have the given attributes. Each call asks the HSM.
   *
   * @param attributes empty or null for all keys that the user may use
   * @return an unmodifiable list of new key objects, in the order of their key references; may be
   *     empty
   * @throws InvalidKeySpecException if an attribute is secret or not valid
   * @throws KeyStoreException if the keystore is not loaded
   * @throws com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException if nobody is logged in
   * @throws com.amazonaws.cloudhsm.jce.jni.exception.ProviderException if the connection with the
   *     HSM is lost
   */
  public List<Key> getKeys(KeyAttributesMap attributes)
      throws InvalidKeySpecException, KeyStoreException {
    try {
      requireLoaded();
      return search.getKeys(attributes);
    } catch (Exception e) {
      failures.record("getKeys", e);
      throw e;
    }
  }

  /** Uses the superclass's check that the keystore is loaded; no key has the empty label. */
  private void requireLoaded() throws KeyStoreException {
    isKeyEntry("");
  }
}
