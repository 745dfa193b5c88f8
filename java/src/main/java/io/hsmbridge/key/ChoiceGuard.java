package io.hsmbridge.key;

import java.lang.StackWalker.StackFrame;
import java.security.InvalidKeyException;
import java.util.Optional;

/**
 * Makes other providers refuse a private key of the HSM while JCA looks for a provider that can use it.
 *
 * <p>If a program names no provider, as JSSE and jarsigner do, JCA tries one after the other until one accepts the key.
 * SunEC, SunRsaSign and others accept any {@code ECPrivateKey} or {@code RSAPrivateKey}, and fail only when they sign,
 * because they get no secret number; then JCA no longer tries this provider. So other providers may not read a private
 * key's public numbers while JCA chooses.
 */
final class ChoiceGuard {

  /** Stack frames to search: JCA's loop is not far above another provider's initialisation. */
  private static final int DEPTH = 16;

  private static final StackWalker WALKER = StackWalker.getInstance();
  private static final String OURS = "io.hsmbridge.spi.";
  private static final String LOOP = "chooseProvider";

  private ChoiceGuard() {}

  /**
   * Throws an exception if another provider asks while JCA chooses one.
   *
   * <p>If no provider accepts the key, the program gets the first exception, and expects an {@code
   * InvalidKeyException}. Getters cannot declare that, so it is thrown undeclared; JCA's loop always catches it.
   */
  static void check(HsmKey key) {
    if (!isOthersChoice()) {
      return;
    }
    if (key instanceof HsmEcPrivateKey) {
      key.connection.useAddition("provider-by-key-ec", "");
    }
    ChoiceGuard.<RuntimeException>throwUndeclared(
        new InvalidKeyException(
            "The " + key + (key.isDestroyed()
                ? " is destroyed."
                : " stays in the HSM, so only its own provider can use it. If that one refused too, name it in"
                    + " getInstance, as in getInstance(algorithm, \"CloudHSM\"), to see why.")));
  }

  /** Tells whether another provider, and not this one, asks while JCA looks for a provider that can use a key. */
  static boolean isOthersChoice() {
    Optional<StackFrame> decisive =
        WALKER.walk(frames -> frames.limit(DEPTH).filter(ChoiceGuard::isDecisive).findFirst());
    return decisive.isPresent() && !decisive.get().getClassName().startsWith(OURS);
  }

  @SuppressWarnings("unchecked")
  private static <E extends Exception> void throwUndeclared(Exception exception) throws E {
    throw (E) exception;
  }

  private static boolean isDecisive(StackFrame frame) {
    String name = frame.getClassName();
    return name.startsWith(OURS)
        || frame.getMethodName().equals(LOOP)
            && (name.startsWith("java.security.") || name.startsWith("javax.crypto."));
  }
}
