package io.hsmbridge.key;

import io.hsmbridge.caller.JdkTools;
import io.hsmbridge.caller.KeyOrigin;
import io.hsmbridge.caller.KeyRead;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.software.OwnProvider;
import java.security.InvalidKeyException;
import java.security.Provider;
import java.security.Security;
import java.security.interfaces.ECPrivateKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Makes other providers refuse a private key of the HSM while JCA looks for a provider that can use
 * it.
 *
 * <p>If a program names no provider, as JSSE and jarsigner do, JCA tries one after the other until
 * one accepts the key. SunEC, SunRsaSign and others accept any {@code ECPrivateKey} or {@code
 * RSAPrivateKey}, and fail only when they sign, because they get no secret number; then JCA no
 * longer tries this provider. So other providers may not read a private key's public numbers while
 * JCA chooses. They do not get the key in clear either, except after {@link #allowNextTry}: they
 * could ignore its attributes.
 */
public final class ProviderSelectionGuard {

  /** JCA's attempt to give a key to another provider, with that provider's reads so far. */
  private record Attempt(String serviceType, long handle, List<KeyRead> reads) {}

  /** It is thread-local because JCA passes nothing else between providers. */
  private static final ThreadLocal<Attempt> ALLOWED = new ThreadLocal<>();

  private ProviderSelectionGuard() {}

  /**
   * Allows the provider that JCA tries next on this thread to read a key; false if the key stays in
   * the HSM.
   */
  public static boolean allowNextTry(String type, HsmKey key) {
    boolean extractable = !(key instanceof HsmPublicKey) && key.getFormat() != null;
    ALLOWED.set(extractable ? new Attempt(type, key.handle(), new ArrayList<>()) : null);
    return extractable;
  }

  /**
   * Throws an exception if another provider asks while JCA chooses one.
   *
   * <p>If no provider accepts the key, the program gets the first exception, and expects an {@code
   * InvalidKeyException}. Getters cannot declare that, so it is thrown undeclared; JCA's loop
   * always catches it.
   */
  public static void check(HsmKey key) {
    Optional<KeyRead> read = forbiddenRead(key);
    if (read.isEmpty()) {
      return;
    }

    KeyOrigin.workWith(key);
    noteIfUnregistered(key, read.get());

    // AWS's keys do not refuse SunEC, which accepts one without reading its secret number.
    if (key instanceof ECPrivateKey && read.get().isBySunEc() && !key.isDestroyed()) {
      key.connection.recordFinding("provider-by-key-ec", read.get().isForTls() ? "TLS" : "");
    }

    throw ExceptionMapping.undeclared(
        Refusal.ofAnyProvider(
            new InvalidKeyException(
                "The "
                    + key
                    + (key.isDestroyed()
                        ? " is destroyed."
                        : " stays in the HSM, so only its own provider can use it. If that is registered, it lacks"
                            + " the algorithm, as for SHA-3, or has refused the key: "
                            + remedy()))));
  }

  private static String remedy() {
    if (JdkTools.NAME.isEmpty()) {
      return "choose another algorithm, or see why with `hsmbridge report` or with"
          + " getInstance(algorithm, keyStore.getProvider())."
          + " Otherwise register it with Security.addProvider.";
    }
    return "choose another -sigalg, or see why with `hsmbridge report`."
        + " Otherwise name it with -providerClass.";
  }

  /**
   * Returns whether the caller is another provider that JCA is trying, and that may not read the
   * key.
   */
  static boolean blocksCaller(HsmKey key) {
    Optional<KeyRead> read = forbiddenRead(key);
    read.ifPresent(forbidden -> noteIfUnregistered(key, forbidden));
    return read.isPresent();
  }

  /** Notes a search that will not reach this provider, because it is not registered. */
  private static void noteIfUnregistered(HsmKey key, KeyRead read) {
    for (Provider provider : Security.getProviders()) {
      if (provider instanceof OwnProvider) {
        return;
      }
    }
    key.connection.observer().noted("unregistered-provider", read.serviceType());
  }

  private static Optional<KeyRead> forbiddenRead(HsmKey key) {
    return KeyRead.ofOtherProvider().filter(read -> !isAllowed(key, read));
  }

  /**
   * Returns whether a read belongs to the allowed attempt. JCA does not report when that ends. A
   * later attempt is for another service or key, starts with JCA's check of the key's format,
   * starts in another method, or repeats a read.
   */
  private static boolean isAllowed(HsmKey key, KeyRead read) {
    Attempt attempt = ALLOWED.get();
    if (attempt == null) {
      return false;
    }

    List<KeyRead> reads = attempt.reads();
    if (!attempt.serviceType().equals(read.serviceType())
        || attempt.handle() != key.handle()
        || read.isCheckOfFormat()
        || !reads.isEmpty() && !reads.get(0).entry().equals(read.entry())
        || reads.contains(read)) {
      ALLOWED.remove();
      return false;
    }
    return reads.add(read);
  }
}
