package io.hsmbridge.caller;

import java.lang.StackWalker.StackFrame;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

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

  private static final Pattern WITH_KEY =
      Pattern.compile("javax\\.crypto\\.(Cipher|Mac|KeyAgreement)|java\\.security\\.Signature.*");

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
