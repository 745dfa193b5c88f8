package com.amazonaws.cloudhsm.jce.provider.attributes;

import io.hsmbridge.finding.ExtraMembers;
import java.security.spec.KeySpec;

/** Identifies a key by its key reference, its handle in the HSM. */
public final class KeyReferenceSpec implements KeySpec {

  private final long reference;

  private KeyReferenceSpec(long reference) {
    this.reference = reference;
  }

  /**
   * Creates a specification, without asking the HSM whether the key exists.
   *
   * @param reference the key's handle; {@code hsmbridge keys} and a key's {@code toString} show it
   *     in hexadecimal
   * @return a specification for {@code KeyStoreWithAttributes.getKey}
   */
  public static KeyReferenceSpec getInstance(long reference) {
    return new KeyReferenceSpec(reference);
  }

  /**
   * Returns the key reference.
   *
   * @return the key's handle in the HSM
   */
  public long getKeyReference() {
    ExtraMembers.called(KeyReferenceSpec.class);
    return reference;
  }

  /**
   * Returns the key reference; an alias of {@link #getKeyReference}.
   *
   * @return the key's handle in the HSM
   */
  public long getHandle() {
    ExtraMembers.called(KeyReferenceSpec.class);
    return reference;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KeyReferenceSpec spec && spec.reference == reference;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(reference);
  }

  @Override
  public String toString() {
    return String.format("key reference 0x%016x", reference);
  }
}
