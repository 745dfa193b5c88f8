package io.hsmbridge.key;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import io.hsmbridge.caller.CallSite;
import io.hsmbridge.caller.KeyOrigin;
import io.hsmbridge.caller.KeyWithOrigin;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Failures;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.engine.Values;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.software.Software;
import io.hsmbridge.text.Quoting;
import java.io.NotSerializableException;
import java.io.ObjectStreamException;
import java.lang.ref.Reference;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.NamedParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import javax.crypto.SecretKey;
import javax.security.auth.DestroyFailedException;
import javax.security.auth.Destroyable;

/** A key in the HSM: its handle and public attributes, never secret bytes. */
public abstract class HsmKey extends KeyWithOrigin implements Key, Destroyable {

  private static final long serialVersionUID = 1L;

  /** The return codes for a key that may not be exported. */
  private static final Set<Long> NOT_EXPORTABLE =
      Set.of(
          ReturnCodes.ACTION_PROHIBITED,
          ReturnCodes.ATTRIBUTE_SENSITIVE,
          ReturnCodes.KEY_UNEXTRACTABLE,
          ReturnCodes.KEY_NOT_WRAPPABLE,
          ReturnCodes.SESSION_CLOSED,
          ReturnCodes.USER_NOT_LOGGED_IN);

  private final String algorithm;
  final transient Connection connection;
  private final transient long handle;
  private final transient Object parameterSet;
  private transient volatile String label;
  private transient volatile boolean destroyed;

  protected HsmKey(
      String algorithm, Connection connection, long handle, Map<String, Object> attributes) {
    this.algorithm = algorithm;
    this.connection = connection;
    this.handle = handle;
    this.parameterSet = attributes.get(Attributes.PARAMETER_SET);
    this.label = Values.text(attributes, Attributes.LABEL);
  }

  /**
   * Returns whether a connection may use the key. Only the provider calls this.
   *
   * @param other a provider's connection
   * @return whether the key was created or found through it, or through one with the same session
   */
  public final boolean belongsTo(Connection other) {
    return connection.sharesKeysWith(other);
  }

  /**
   * Returns the key's handle. AWS's keys lack this method.
   *
   * @return the key reference in the HSM
   */
  public final long handle() {
    return handle;
  }

  /**
   * Changes the key's label in the HSM. Only the provider calls this.
   *
   * @param newLabel the label
   * @throws HsmException if the HSM refuses
   */
  public final void relabel(String newLabel) {
    connection.engine().setAttributes(handle, Map.of(Attributes.LABEL, newLabel));
    label = newLabel;
  }

  /**
   * Notes that the HSM has worked with the key. Only the provider calls this.
   *
   * @param service such as {@code Signature}
   */
  public final void noteWork(String service) {
    connection.observer().workedWith(handle, service);
  }

  @Override
  public final String getAlgorithm() {
    return algorithm;
  }

  /**
   * Implements {@code AsymmetricKey} of JDK 22: names the set of an ML-DSA key. Keys on curves
   * override it.
   *
   * @return the parameter set; null for other keys
   */
  public AlgorithmParameterSpec getParams() {
    return MldsaSet.ofNumber(parameterSet)
        .map(set -> new NamedParameterSpec(set.standardName))
        .orElse(null);
  }

  @Override
  public String getFormat() {
    byte[] encoded = getEncoded();
    if (encoded == null) {
      return null;
    }
    Arrays.fill(encoded, (byte) 0);
    return this instanceof SecretKey ? "RAW" : "PKCS#8";
  }

  /**
   * Returns a copy of the key in clear, or null unless clear extraction is on and the key's
   * attributes allow it. Other providers get null while JCA looks for one that can use the key,
   * unless the HSM lacks the algorithm.
   */
  @Override
  public byte[] getEncoded() {
    KeyOrigin.workWith(this);
    if (destroyed || ProviderSelectionGuard.blocksCaller(this)) {
      return null;
    }

    try {
      noteRead();
      return connection.engine().export(handle);
    } catch (HsmException e) {
      if (e.isMissingKey() || NOT_EXPORTABLE.contains(e.code())) {
        connection.observer().readNoEncoding(handle);
        return null;
      }
      throw failures().record("getEncoded", ExceptionMapping.unchecked(e));
    } finally {
      // The session ends with the last reference to it, and this may be the last use of this
      // object.
      Reference.reachabilityFence(this);
    }
  }

  /** Notes that somebody reads an attribute: AWS's provider asks the cluster for each. */
  protected final void noteRead() {
    connection.observer().readAttribute(handle);
  }

  /**
   * Reads a secret part of a private key through the interface of software keys.
   *
   * @param <K> that interface
   * @param <T> the type of the part
   * @param factory the algorithm of the JDK's {@code KeyFactory}
   * @param type the class of that interface
   * @param getter reads the part
   * @return the part; null if the key stays inside
   */
  protected final <K extends PrivateKey, T> T secretPart(
      String factory, Class<K> type, Function<K, T> getter) {
    byte[] encoded = getEncoded();
    if (encoded == null) {
      return null;
    }
    try {
      return getter.apply(
          type.cast(
              Software.keyFactory(factory).generatePrivate(new PKCS8EncodedKeySpec(encoded))));
    } catch (GeneralSecurityException e) {
      throw new InternalException(
          "The engine returned the " + this + " in a form that this JDK cannot read.", e);
    } finally {
      Arrays.fill(encoded, (byte) 0);
    }
  }

  /** Destroys the key in the HSM; throws if the engine refuses, or the key is already destroyed. */
  @Override
  public final synchronized void destroy() throws DestroyFailedException {
    try {
      destroyInHsm();
    } catch (Exception e) {
      failures().record("destroy", e);
      throw e;
    }
  }

  private void destroyInHsm() throws DestroyFailedException {
    if (destroyed) {
      throw Refusal.ofAnyProvider(
          new DestroyFailedException("The " + this + " is destroyed already."));
    }
    try {
      boolean wasPersistent = connection.engine().destroy(handle);
      destroyed = true;
      if (wasPersistent && CallSite.isCalledByLibrary()) {
        connection.recordFinding("library-deletes-key", "");
      }
      connection.observer().settledEntry(handle);
    } catch (HsmException e) {
      destroyed = e.isMissingKey();
      throw ExceptionMapping.destroy(e);
    }
  }

  @Override
  public final boolean isDestroyed() {
    return destroyed;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof HsmKey key && key.belongsTo(connection) && key.handle == handle;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(handle);
  }

  /**
   * Refuses to serialise the key; public keys override this.
   *
   * @return nothing: it always throws
   * @throws ObjectStreamException always, because the key stays in the HSM
   */
  protected Object writeReplace() throws ObjectStreamException {
    throw failures()
        .record(
            "writeReplace",
            Refusal.ofThisProvider(
                "serialising a key",
                new NotSerializableException("The " + this + " stays in the HSM.")));
  }

  @Override
  public final String toString() {
    return String.format(
        "%s (label \"%s\", handle 0x%016x)",
        SoftwareKeys.kind(this), Quoting.printable(label), handle);
  }

  private Failures failures() {
    return new Failures(connection, "Key");
  }
}
