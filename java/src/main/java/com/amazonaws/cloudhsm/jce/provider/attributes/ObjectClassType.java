package com.amazonaws.cloudhsm.jce.provider.attributes;

/** The classes of key; a value of {@link KeyAttribute#OBJECT_CLASS}. */
public enum ObjectClassType {
  /** The public key of a pair. */
  PUBLIC_KEY,
  /** The private key of a pair. */
  PRIVATE_KEY,
  /** A symmetric key. */
  SECRET_KEY
}
