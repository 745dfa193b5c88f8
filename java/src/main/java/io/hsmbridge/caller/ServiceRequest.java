package io.hsmbridge.caller;

import java.lang.StackWalker.StackFrame;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Who asks the provider for a service, or a service for its SPI, and how. */
public final class ServiceRequest {

  /** The descriptor of a {@code getInstance} that takes a provider or its name. */
  private static final Pattern WITH_PROVIDER =
      Pattern.compile("\\(Ljava/lang/String;L[^;]*/(String|Provider);\\).*");

  /** The methods on JCA's way from {@code getInstance} to a provider. */
  private static final Set<String> LOOK_UPS = Set.of("getInstance", "getImpl", "getService");

  /** That way is short, even if it leads through a provider that wraps this one. */
  private static final int LOOK_UP_FRAMES = 8;

  /**
   * Classes that need keys for themselves: the JDK's own, except its tools, which act for a user.
   * Of XML signatures, also in Apache's library and OpenSAML, only those that read a KeyValue
   * count: the others use the program's keys.
   */
  private static final Pattern INTERNAL =
      Pattern.compile(
          "(sun\\.security\\.(?!tools\\.)|com\\.sun\\.(crypto\\.provider|security)\\.).*"
              + ("|" + Pattern.quote(Frames.KEY_REP))
              + "|(org\\.jcp|(com\\.sun\\.)?org\\.apache(\\.jcp)?)\\.xml\\..*KeyValue.*"
              + "|org\\.opensaml\\..*\\.KeyInfoSupport");

  private ServiceRequest() {}

  /** Returns whether the program calls {@code getService} itself, and not through JCA. */
  public static boolean isDirect() {
    return !Frames.isCaller(Frames::isOfJca);
  }

  /** Returns whether JCA is collecting the services of all providers for an algorithm. */
  public static boolean isPutToAllProviders() {
    return Frames.isCaller(
        frame -> frame.getClassName().startsWith("sun.security.jca.ProviderList$"));
  }

  /** Returns whether code outside the JDK has called a {@code getInstance} with a provider. */
  public static boolean hasProgramNamedProvider() {
    StackFrame called = null;
    for (StackFrame frame : Frames.walkFromCaller(all -> all.limit(LOOK_UP_FRAMES).toList())) {
      if (Frames.isOfJdk(frame) && LOOK_UPS.contains(frame.getMethodName())) {
        called = frame;
      } else if (called != null) {
        return !Frames.isOfJdk(frame) && namesProvider(called);
      }
    }
    return called != null && namesProvider(called);
  }

  /** Returns whether anybody has named this provider, or JCA has chosen it for a key. */
  public static boolean isForThisProvider() {
    return Frames.walkFromCaller(
        frames ->
            frames
                .takeWhile(Frames::isOfJca)
                .anyMatch(frame -> Frames.isChoiceByKey(frame) || namesProvider(frame)));
  }

  /** Returns whether JCA is giving a key to one provider after the other. */
  public static boolean isChoiceByKey() {
    return Frames.walkFromCaller(
        frames -> frames.takeWhile(Frames::isOfJca).anyMatch(Frames::isChoiceByKey));
  }

  private static boolean namesProvider(StackFrame frame) {
    return frame.getMethodName().equals("getInstance")
        && WITH_PROVIDER.matcher(frame.getDescriptor()).matches();
  }

  /** Returns whether the JDK wants the service for its certificates, keystore files or TLS. */
  public static boolean isForTheJdk() {
    return isCallerOfJca(frame -> INTERNAL.matcher(frame.getClassName()).matches());
  }

  /**
   * Returns whether the JDK's XML signatures are asking. They try the P1363 format, and convert DER
   * if the provider lacks that.
   */
  public static boolean isByXmlSignature() {
    return isCallerOfJca(
        frame ->
            frame.getClassName().contains("DOMSignatureMethod")
                && frame.getMethodName().startsWith("get"));
  }

  private static boolean isCallerOfJca(Predicate<StackFrame> wanted) {
    return Frames.walkFromCaller(
        frames -> frames.dropWhile(Frames::isOfJca).limit(1).anyMatch(wanted));
  }

  /** Returns whether a generator or a factory that names no provider is trying its next one. */
  public static boolean isTrial() {
    return Frames.isCaller(frame -> frame.getMethodName().equals("nextSpi"));
  }

  /** Returns whether that trial is the first one, which the object's constructor makes. */
  public static boolean isFirstTrial() {
    return Frames.walkFromCaller(
        frames -> frames.limit(2).anyMatch(frame -> frame.getMethodName().equals("<init>")));
  }
}
