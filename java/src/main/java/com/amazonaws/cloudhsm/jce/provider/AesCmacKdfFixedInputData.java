package com.amazonaws.cloudhsm.jce.provider;

import io.hsmbridge.finding.ExtraMembers;

/**
 * The fixed input data of the counter KDF with AES-CMAC (NIST SP 800-108): each block's input is
 * prefix, counter, suffix. The HSM adds only the counter; the caller encodes label, context and
 * length.
 */
public class AesCmacKdfFixedInputData {

  private final int counterWidth;
  private final byte[] prefix;
  private final byte[] suffix;

  /**
   * Creates the input data, with copies of the arrays.
   *
   * @param counterWidth length of the counter in bits: 8, 16, 24 or 32; the HSM checks it when it
   *     derives the key
   * @param prefix the bytes before the counter; null for none
   * @param suffix the bytes after the counter; null for none
   */
  public AesCmacKdfFixedInputData(int counterWidth, byte[] prefix, byte[] suffix) {
    this.counterWidth = counterWidth;
    this.prefix = prefix == null ? new byte[0] : prefix.clone();
    this.suffix = suffix == null ? new byte[0] : suffix.clone();
  }

  /**
   * Returns the length of the counter.
   *
   * @return the length in bits
   */
  public int getCounterWidth() {
    ExtraMembers.called(AesCmacKdfFixedInputData.class);
    return counterWidth;
  }

  /**
   * Returns the bytes before the counter.
   *
   * @return a copy; empty if there are none
   */
  public byte[] getPrefix() {
    ExtraMembers.called(AesCmacKdfFixedInputData.class);
    return prefix.clone();
  }

  /**
   * Returns the bytes after the counter.
   *
   * @return a copy; empty if there are none
   */
  public byte[] getSuffix() {
    ExtraMembers.called(AesCmacKdfFixedInputData.class);
    return suffix.clone();
  }
}
