package io.hsmbridge.engine;

/**
 * The methods of the protocol that the provider uses; docs/development/protocol.md has the table of
 * all.
 */
public enum Method {
  HELLO("hello", false),
  INFO("info", true),
  LOGIN("login", false),
  LOGOUT("logout", false),
  CLOSE("close", false),
  GENERATE_KEY("generateKey", false),
  GENERATE_KEY_PAIR("generateKeyPair", false),
  CHECK_GENERATION("checkGeneration", true),
  CHECK_IMPORT("checkImport", true),
  IMPORT_KEY("importKey", false),
  IMPORT_FOR_USE("importForUse", false),
  NEW_KEY("newKey", true),
  FIND("find", true),
  REVISION("revision", true),
  LABELS("labels", true),
  PUBLIC_LABELS("publicLabels", true),
  ATTRIBUTES("attributes", true),
  SET_ATTRIBUTES("setAttributes", false),
  DESTROY("destroy", false),
  EXPORT("export", true),
  RANDOM("random", true),
  SIGN("sign", true),
  GENERATE_TOKEN("generateToken", false),
  TOKEN_INFO("tokenInfo", true),
  SIGN_APPROVED("signApproved", false),
  VERIFY("verify", true),
  ENCRYPT("encrypt", true),
  DECRYPT("decrypt", true),
  WRAP("wrap", true),
  UNWRAP("unwrap", false),
  DERIVE("derive", false),
  DERIVE_VALUE("deriveValue", true),
  STRICTNESS("strictness", true),
  RECORD_FINDING("recordFinding", true),
  RECORD_REFUSAL("recordRefusal", false),
  RECORD_FAILURE("recordFailure", false),
  RECORD_CLUE("recordClue", false),
  LOCATE_REFUSAL("locateRefusal", false),
  NOTE_REQUEST("noteRequest", false);

  /** Whether it may be sent again if the first answer is lost. */
  public final boolean repeatable;

  private final String protocolName;

  Method(String protocolName, boolean repeatable) {
    this.protocolName = protocolName;
    this.repeatable = repeatable;
  }

  /** Returns whether it logs a user in or out. */
  public boolean changesLogin() {
    return this == LOGIN || this == LOGOUT;
  }

  /** Returns the name in the protocol. */
  @Override
  public String toString() {
    return protocolName;
  }
}
