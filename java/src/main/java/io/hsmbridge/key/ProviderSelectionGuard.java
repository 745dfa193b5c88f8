package io.hsmbridge.key;

import io.hsmbridge.engine.ExceptionMapping;
import java.lang.StackWalker.StackFrame;
import java.security.InvalidKeyException;
import java.security.interfaces.ECPrivateKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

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

  /**
   * The number of stack frames to search: JCA's loop is not far above another provider's
   * initialisation.
   */
  private static final int DEPTH = 17;

  private static final StackWalker WALKER =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);
  private static final String SPI = "io.hsmbridge.spi.";
  private static final String JSSE = "sun.security.ssl.";
  private static final Pattern JCA =
      Pattern.compile("java(x.crypto.(Cipher|Mac|KeyAgreement)|.security.Signature.*)");

  /**
   * The allowed attempt: service type plus key handle, and its reads so far. A read is the
   * provider's method that JCA called, followed by the frames. It is thread-local because JCA
   * passes nothing else between providers.
   */
  private static final ThreadLocal<Map.Entry<String, List<List<String>>>> ALLOWED =
      new ThreadLocal<>();

  private ProviderSelectionGuard() {}

  /**
   * Allows the provider that JCA tries next on this thread to read a key; false if the key stays in
   * the HSM.
   */
  public static boolean allowNextTry(String type, HsmKey key) {
    boolean extractable = !(key instanceof HsmPublicKey) && key.getFormat() != null;
    ALLOWED.set(extractable ? Map.entry(type + key.handle(), new ArrayList<>()) : null);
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
    List<StackFrame> stack = callers();
    if (!blocks(key, stack)) {
      return;
    }

    // AWS documents TLS with EC keys, where nobody can name a provider.
    if (key instanceof ECPrivateKey
        && stack.stream().noneMatch(at -> at.getClassName().startsWith(JSSE))) {
      key.connection.recordFinding("provider-by-key-ec", "");
    }

    throw ExceptionMapping.undeclared(
        new InvalidKeyException(
            "The "
                + key
                + (key.isDestroyed()
                    ? " is destroyed."
                    : " stays in the HSM, so only its own provider can use it. If that is registered, it lacks"
                        + " the algorithm, as for SHA-3, or has refused the key: choose another algorithm (-sigalg in"
                        + " the JDK's tools), or see why with getInstance(algorithm, keyStore.getProvider())."
                        + " Otherwise register it with Security.addProvider.")));
  }

  /**
   * Returns whether the caller is another provider that JCA is trying, and that may not read the
   * key.
   */
  static boolean blocksCaller(HsmKey key) {
    return blocks(key, callers());
  }

  private static List<StackFrame> callers() {
    return WALKER.walk(frames -> frames.limit(DEPTH).toList());
  }

  private static boolean blocks(HsmKey key, List<StackFrame> stack) {
    StackFrame decisive =
        stack.stream().filter(ProviderSelectionGuard::isDecisive).findFirst().orElse(null);
    return decisive != null && !decisive.getClassName().startsWith(SPI) && !isAllowed(key, stack);
  }

  /**
   * Returns whether a read belongs to the allowed attempt. JCA does not report when that ends. A
   * later attempt is for another service or key, starts with JCA's check of the key's format,
   * starts in another method, or repeats a read.
   */
  private static boolean isAllowed(HsmKey key, List<StackFrame> stack) {
    if (ALLOWED.get() == null) {
      return false;
    }

    List<List<String>> reads = ALLOWED.get().getValue();
    List<StackFrame> inside =
        stack.stream().takeWhile(at -> !JCA.matcher(at.getClassName()).matches()).toList();
    StackFrame entry = inside.get(inside.size() - 1);
    List<String> read =
        new ArrayList<>(
            List.of(entry.getClassName() + entry.getMethodName() + entry.getDescriptor()));
    inside.forEach(at -> read.add(at.getMethodName() + at.getByteCodeIndex()));
    String type = stack.get(inside.size()).getClassName().replaceAll(".*[.]|[$].*", "");

    if (!ALLOWED.get().getKey().equals(type + key.handle())
        || entry.getMethodName().equals("supportsParameter")
        || reads.contains(read)
        || !reads.isEmpty() && !reads.get(0).get(0).equals(read.get(0))) {
      ALLOWED.remove();
      return false;
    }
    return reads.add(read);
  }

  private static boolean isDecisive(StackFrame frame) {
    String name = frame.getClassName();
    return name.startsWith(SPI)
        || frame.getMethodName().equals("chooseProvider") && JCA.matcher(name).matches();
  }
}
