package io.hsmbridge.spi;

import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.JdkProviderLoader;
import io.hsmbridge.connection.Observer;
import io.hsmbridge.engine.ExceptionMapping;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Work;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.quorum.ApprovalHandler;
import io.hsmbridge.quorum.AsksForApprovals;
import io.hsmbridge.software.Software;
import io.hsmbridge.software.SoftwareOnlyThreads;
import java.lang.StackWalker.StackFrame;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.util.Set;
import java.util.regex.Pattern;

/** One service of the provider; creates its SPI without reflection. */
final class ProviderService extends Provider.Service implements AsksForApprovals {

  /**
   * The services that the JDK must not get for its own use. The others see the key first, or need
   * none.
   */
  private static final Set<String> WITHOUT_KEY =
      Set.of("KeyFactory", "KeyGenerator", "KeyPairGenerator", "Mac", "SecretKeyFactory");

  /** The services that work without a connection, so that any JVM has them at any time. */
  private static final Set<String> WITHOUT_CONNECTION =
      Set.of("AlgorithmParameters", "MessageDigest", "SecureRandom");

  /**
   * Classes that need keys for themselves: the JDK's own, except its tools, which act for a user.
   * Of XML signatures, also in Apache's library and OpenSAML, only those that read a KeyValue
   * count: the others use the program's keys.
   */
  private static final Pattern INTERNAL =
      Pattern.compile(
          "(sun\\.security\\.(?!tools\\.)|com\\.sun\\.(crypto\\.provider|security)\\.).*|java\\.security\\.KeyRep"
              + "|(org\\.jcp|(com\\.sun\\.)?org\\.apache(\\.jcp)?)\\.xml\\..*KeyValue.*"
              + "|org\\.opensaml\\..*\\.KeyInfoSupport");

  private static final Pattern OWN =
      Pattern.compile("(io\\.hsmbridge|com\\.amazonaws\\.cloudhsm\\.jce)\\..*");

  private static final StackWalker WALKER =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  private final ServiceRow row;
  private final Connection connection;

  /** The name that the caller used, and the finding that this name is, or null. */
  private final String requested;

  private final String finding;
  private final long family;

  ProviderService(Provider provider, Connection connection, ServiceRow row, String requested) {
    // While it chooses a provider, Cipher compares the mode and the padding with the service's
    // name, not its aliases.
    super(
        provider,
        row.type(),
        row.type().equals("Cipher") && requested.contains("/") ? requested : row.algorithm(),
        "io.hsmbridge.spi." + row.type(),
        row.aliases(),
        row.attributes());
    this.row = row;
    this.connection = connection;
    this.requested = requested;
    this.finding = row.finding(requested);
    this.family = AlgorithmRequests.family(row.type(), row.algorithm());
  }

  ProviderService withName(String name) {
    return name.equalsIgnoreCase(requested)
        ? this
        : new ProviderService(getProvider(), connection, row, name);
  }

  @Override
  public void setApprovalHandler(ApprovalHandler handler) {
    connection.approvals().setHandler(handler);
  }

  /**
   * Creates the SPI. Refuses the JDK's own requests for certificates, keystore files and TLS, whose
   * keys would remain in the HSM, and those of a thread that is connecting to the HSM.
   */
  @Override
  public Object newInstance(Object constructorParameter) throws NoSuchAlgorithmException {
    if (constructorParameter != null) {
      throw new NoSuchAlgorithmException(
          row.type() + " " + row.algorithm() + " of the HSM takes no parameters.");
    }
    // The JDK fails without its random source, which handles this case itself.
    if (SoftwareOnlyThreads.isMarked() && !row.type().equals("SecureRandom")) {
      throw new NoSuchAlgorithmException(
          "The connection with the HSM needs algorithms of other providers.");
    }
    if (isKeptFromTheJdk() && isForTheJdk()) {
      throw new NoSuchAlgorithmException("The JDK's own operations do not use the HSM.");
    }

    if (WITHOUT_KEY.contains(row.type()) && ProviderSearch.isUnderWay(row.type(), requested)) {
      return ProviderSearch.spi(this, requested, this::createSpi);
    }
    return createSpi(finding != null && isNeeded());
  }

  private Object createSpi(boolean isNeeded) throws NoSuchAlgorithmException {
    if (mustConnect()) {
      try {
        connection.requireOpen();
      } catch (HsmException e) {
        throw noSuchAlgorithm(e);
      }
    }

    connection.reportEnvironment(getProvider());
    Object spi = row.factory().create(connection);
    observe(spi, finding != null && isNeeded);
    return spi;
  }

  private boolean mustConnect() {
    return !connection.isOpen() && !WITHOUT_CONNECTION.contains(row.type());
  }

  /**
   * Returns whether the JDK must not get this service for its own use. It probes for algorithms
   * while it initialises TLS, and must not connect then. It may connect for the keystore, which
   * {@code javax.net.ssl.keyStoreType} names.
   */
  private boolean isKeptFromTheJdk() {
    return WITHOUT_KEY.contains(row.type()) || mustConnect() && !row.type().equals("KeyStore");
  }

  /**
   * Returns whether the program itself looks this service up, and the strict mode refuses its name.
   * JCA gets the service, so that {@link #newInstance} can give the reason. Only signatures count:
   * libraries look those up, to choose a format.
   */
  boolean isHiddenFromCaller() {
    if (finding == null || !row.type().equals("Signature") || !isLookUpOfProgram()) {
      return false;
    }
    try {
      ask("getService", Observer.place());
      return false;
    } catch (NoSuchAlgorithmException refusal) {
      return true;
    }
  }

  private static boolean isLookUpOfProgram() {
    return WALKER
        .walk(
            frames ->
                frames.map(StackFrame::getClassName).dropWhile(OWN.asMatchPredicate()).findFirst())
        .filter(caller -> isJca(caller) || caller.startsWith("java.security."))
        .isEmpty();
  }

  /** Has each use of a new SPI reported, with the finding that its name is, if any. */
  private void observe(Object spi, boolean hasFinding) throws NoSuchAlgorithmException {
    String place = hasFinding ? Observer.place() : "";
    Observer observer = connection.observer();
    Runnable onUse =
        () -> {
          if (hasFinding) {
            observer.found(finding, requested, place, Work.NONE, ExceptionMapping::unchecked);
          }
          observer.usedAlgorithm(family);
        };

    if (spi instanceof HsmCipher cipher) {
      // Not yet: JCA also tries the cipher AES for every AES/…, which this one then refuses.
      cipher.uses.onUse = onUse;
    } else if (spi instanceof HsmSignature signature) {
      if (hasFinding) {
        ask("getInstance", place);
      }
      signature.uses.onUse = onUse;
    } else {
      if (hasFinding) {
        observer.found(finding, requested, place, Work.NONE, ProviderService::noSuchAlgorithm);
      }
      observer.usedAlgorithm(family);
    }
  }

  private void ask(String method, String place) throws NoSuchAlgorithmException {
    Work work = new Work(method, family);
    try {
      connection
          .observer()
          .found(finding, requested, place, work, ProviderService::noSuchAlgorithm);
    } finally {
      connection.observer().askedForAlgorithm(family);
    }
  }

  private static NoSuchAlgorithmException noSuchAlgorithm(HsmException refusal) {
    return new NoSuchAlgorithmException(refusal.getMessage(), refusal);
  }

  /**
   * Returns whether the caller would fail without this service: JCA would not just go on to another
   * provider.
   */
  private boolean isNeeded() {
    boolean named = false;
    for (StackFrame frame : WALKER.walk(frames -> frames.limit(16).toList())) {
      if (!isJca(frame.getClassName()) && !frame.getClassName().startsWith("java.security.")) {
        // The JDK's XML signatures ask for the P1363 format, and convert DER if the provider lacks
        // that.
        boolean hasFallback =
            frame.getClassName().contains("DOMSignatureMethod")
                && frame.getMethodName().startsWith("get");
        return !hasFallback
            && (named || !JdkProviderLoader.isLoading() && !Software.has(row.type(), requested));
      }

      named |=
          frame.getMethodName().equals("chooseProvider")
              || frame.getMethodName().equals("getInstance")
                  && AlgorithmRequests.WITH_PROVIDER.matcher(frame.getDescriptor()).matches();
    }

    return named || !Software.has(row.type(), requested);
  }

  private static boolean isForTheJdk() {
    return StackWalker.getInstance()
        .walk(
            frames -> frames.map(StackFrame::getClassName).filter(name -> !isJca(name)).findFirst())
        .filter(INTERNAL.asMatchPredicate())
        .isPresent();
  }

  /** Returns whether a class is between the caller and the service. */
  private static boolean isJca(String className) {
    return className.equals(ProviderService.class.getName())
        || className.startsWith("sun.security.jca.")
        || className.startsWith("javax.crypto.")
        || className.startsWith("java.security.KeyFactory")
        || className.startsWith("java.security.KeyPairGenerator")
        || className.startsWith("java.security.Signature");
  }

  /** Accepts keys of this HSM, and software keys only if no other provider has the algorithm. */
  @Override
  public boolean supportsParameter(Object parameter) {
    if (!super.supportsParameter(parameter) || SoftwareOnlyThreads.isMarked()) {
      return false;
    }
    return parameter instanceof HsmKey own
        ? own.belongsTo(connection)
        : parameter != null && !Software.has(row.type(), row.algorithm());
  }
}
