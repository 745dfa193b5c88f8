package io.hsmbridge.caller;

import java.lang.StackWalker.StackFrame;
import java.security.KeyStoreSpi;
import java.security.SignatureSpi;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.crypto.CipherSpi;
import javax.crypto.KeyAgreementSpi;
import javax.crypto.MacSpi;

/**
 * Another provider's read of a key, while JCA looks for a provider that accepts the key.
 *
 * @param serviceType such as {@code Signature}
 * @param entry the method of that provider that JCA has called, with its class and descriptor
 * @param isCheckOfFormat whether that method is {@code supportsParameter}, which JCA calls first
 * @param calls the way from there to the key; it differs for each read of one attempt
 * @param isForTls whether the JDK's TLS wants to use the key
 */
public record KeyRead(
    String serviceType,
    String entry,
    boolean isCheckOfFormat,
    List<String> calls,
    boolean isForTls) {

  /** JCA's loop is not far above another provider's initialisation. */
  private static final int FOREIGN_FRAMES = 14;

  /** Not the key factories: JCA goes on to the next one at any call. */
  private static final List<Class<?>> NEED_THE_KEY =
      List.of(
          SignatureSpi.class,
          CipherSpi.class,
          MacSpi.class,
          KeyAgreementSpi.class,
          KeyStoreSpi.class);

  private static final Set<String> STORING =
      Set.of("engineSetKeyEntry", "engineSetEntry", "engineStore");

  private static final Pattern WITH_KEY =
      Pattern.compile("javax\\.crypto\\.(Cipher|Mac|KeyAgreement)|java\\.security\\.Signature.*");

  /** Returns whether the provider is the JDK's for elliptic curves. */
  public boolean isBySunEc() {
    return entry.startsWith("sun.security.ec.");
  }

  /** Returns the read that the caller is making; nothing for the program, and for our own SPIs. */
  public static Optional<KeyRead> ofOtherProvider() {
    List<StackFrame> stack = Frames.walk(KeyRead::nearest);
    for (StackFrame frame : stack) {
      if (frame.getClassName().startsWith("io.hsmbridge.spi.")) {
        return Optional.empty();
      }
      if (Frames.isChoiceByKey(frame) && WITH_KEY.matcher(frame.getClassName()).matches()) {
        return Optional.of(in(stack));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the type of another provider's service that has got the key for good: JCA will try no
   * further one.
   */
  public static Optional<String> ofChosenProvider() {
    if (Frames.contains(Frames::isChoiceByKey)) {
      return Optional.empty();
    }
    return Frames.walk(frames -> frames.filter(frame -> serviceOf(frame).isPresent()).findFirst())
        .filter(frame -> !Frames.isOwn(frame))
        .flatMap(KeyRead::serviceOf);
  }

  /** Returns whether a read is not this provider's own, in a call that came through JCA. */
  public static boolean isByOthers() {
    return !Frames.isCaller(Frames::isOfJca);
  }

  private static Optional<String> serviceOf(StackFrame frame) {
    // A keystore needs a key's bytes only to store it. One that wraps ours may look at other times.
    boolean isKeyStore = KeyStoreSpi.class.isAssignableFrom(frame.getDeclaringClass());
    if (isKeyStore && !Frames.isOwn(frame) && !STORING.contains(frame.getMethodName())) {
      return Optional.empty();
    }
    return NEED_THE_KEY.stream()
        .filter(spi -> spi.isAssignableFrom(frame.getDeclaringClass()) && !Frames.isOfJca(frame))
        .map(spi -> spi.getSimpleName().replace("Spi", ""))
        .findFirst();
  }

  /** Returns the frames of the key, and a fixed number above them. */
  private static List<StackFrame> nearest(Stream<StackFrame> frames) {
    List<StackFrame> stack = new ArrayList<>();
    int foreign = 0;
    for (Iterator<StackFrame> all = frames.iterator();
        foreign < FOREIGN_FRAMES && all.hasNext(); ) {
      StackFrame frame = all.next();
      stack.add(frame);
      if (foreign > 0 || !Frames.isOwn(frame)) {
        foreign++;
      }
    }
    return stack;
  }

  private static KeyRead in(List<StackFrame> stack) {
    List<StackFrame> inside =
        stack.stream()
            .takeWhile(frame -> !WITH_KEY.matcher(frame.getClassName()).matches())
            .toList();
    StackFrame entry = inside.get(inside.size() - 1);
    StackFrame ofJca = stack.get(inside.size());

    return new KeyRead(
        ofJca.getDeclaringClass().getNestHost().getSimpleName(),
        entry.getClassName() + "." + entry.getMethodName() + entry.getDescriptor(),
        entry.getMethodName().equals("supportsParameter"),
        inside.stream().map(frame -> frame.getMethodName() + frame.getByteCodeIndex()).toList(),
        stack.stream().anyMatch(Frames::isOfTls));
  }
}
