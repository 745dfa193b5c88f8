package io.hsmbridge.spi;

import io.hsmbridge.caller.JdkProviderLoader;
import io.hsmbridge.caller.Place;
import io.hsmbridge.caller.ServiceRequest;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.connection.ExceptionMapping;
import io.hsmbridge.connection.Observer;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.quorum.ApprovalHandler;
import io.hsmbridge.quorum.AsksForApprovals;
import io.hsmbridge.software.Software;
import io.hsmbridge.software.SoftwareOnlyThreads;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.util.Set;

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

  private final ServiceRow row;
  private final Connection connection;

  /** The name that the caller used, and the finding that this name is, or null. */
  private final String requested;

  private final String finding;
  private final long family;

  ProviderService(Provider provider, Connection connection, ServiceRow row, String requested) {
    super(
        provider,
        row.algorithm().type(),
        nameInJca(row.algorithm(), requested),
        "io.hsmbridge.spi." + row.algorithm().type(),
        row.algorithm().aliases(),
        row.algorithm().attributes());
    this.row = row;
    this.connection = connection;
    this.requested = requested;
    this.finding = row.findingOf(requested);
    this.family = AlgorithmRequests.family(getType(), row.algorithm().name());
  }

  /**
   * While it chooses a provider, Cipher compares the mode and the padding with the service's name,
   * not its aliases.
   */
  private static String nameInJca(Algorithm algorithm, String requested) {
    return algorithm.type().equals("Cipher") && requested.contains("/")
        ? requested
        : algorithm.name();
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
      throw Refusal.ofAnyProvider(
          new NoSuchAlgorithmException(
              getType() + " " + row.algorithm().name() + " of the HSM takes no parameters."));
    }
    // The JDK fails without its random source, which handles this case itself.
    if (SoftwareOnlyThreads.isMarked() && !getType().equals("SecureRandom")) {
      throw Refusal.ofLookUp(
          new NoSuchAlgorithmException(
              "The connection with the HSM needs algorithms of other providers."));
    }
    if (isKeptFromTheJdk() && ServiceRequest.isForTheJdk()) {
      throw Refusal.ofLookUp(
          new NoSuchAlgorithmException("The JDK's own operations do not use the HSM."));
    }

    if (WITHOUT_KEY.contains(getType()) && ProviderSearch.isUnderWay(getType(), requested)) {
      return ProviderSearch.spi(this, requested, this::createSpi, connection);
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

    connection.reportJvm(getProvider());
    Object spi = row.algorithm().factory().create(connection);
    observe(spi, finding != null && isNeeded);
    return spi;
  }

  private boolean mustConnect() {
    return !connection.isOpen() && !WITHOUT_CONNECTION.contains(getType());
  }

  /**
   * Returns whether the JDK must not get this service for its own use. It probes for algorithms
   * while it initialises TLS, and must not connect then. It may connect for the keystore, which
   * {@code javax.net.ssl.keyStoreType} names.
   */
  private boolean isKeptFromTheJdk() {
    return WITHOUT_KEY.contains(getType()) || mustConnect() && !getType().equals("KeyStore");
  }

  /**
   * Returns whether the program itself looks this service up, and the strict mode refuses its name.
   * JCA gets the service, so that {@link #newInstance} can give the reason. Only signatures count:
   * libraries look those up, to choose a format.
   */
  boolean isHiddenFromCaller() {
    if (finding == null || !getType().equals("Signature") || !ServiceRequest.isDirect()) {
      return false;
    }
    try {
      ask("getService", Observer.place());
      return false;
    } catch (NoSuchAlgorithmException refusal) {
      return true;
    }
  }

  /** Has each use of a new SPI reported, with the finding that its name is, if any. */
  private void observe(Object spi, boolean hasFinding) throws NoSuchAlgorithmException {
    Place place = hasFinding ? Observer.place() : Place.NOWHERE;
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
    } else if (spi instanceof SoftwareParameters parameters) {
      if (hasFinding) {
        askForParameters(parameters, place);
      }
    } else {
      if (hasFinding) {
        observer.found(finding, requested, place, Work.NONE, ProviderService::noSuchAlgorithm);
      }
      observer.usedAlgorithm(family);
    }
  }

  /** Records a refusal, which any cipher of this algorithm can handle, or else a request. */
  private void askForParameters(SoftwareParameters parameters, Place place)
      throws NoSuchAlgorithmException {
    ask("getService", place);

    parameters.request = new ParameterRequest(requested, place);
    Work work = parameters.request.work();
    connection.observer().found(finding, requested, place, work, ProviderService::noSuchAlgorithm);
  }

  private void ask(String method, Place place) throws NoSuchAlgorithmException {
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
    if (ServiceRequest.isByXmlSignature()) {
      return false;
    }
    return ServiceRequest.isForThisProvider()
        || !JdkProviderLoader.isLoading() && !Software.has(getType(), requested);
  }

  /** Accepts keys of this HSM, and software keys only if no other provider has the algorithm. */
  @Override
  public boolean supportsParameter(Object parameter) {
    if (!super.supportsParameter(parameter) || SoftwareOnlyThreads.isMarked()) {
      return false;
    }
    return parameter instanceof HsmKey own
        ? own.belongsTo(connection)
        : parameter != null && !Software.has(getType(), row.algorithm().name());
  }
}
