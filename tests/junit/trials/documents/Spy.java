import java.security.Provider;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A provider, with a record of the types of service for which a library has named it. */
final class Spy extends Provider {
  private static final long serialVersionUID = 1;

  final transient Set<String> types = ConcurrentHashMap.newKeySet();
  private final Provider real;

  Spy(Provider real) {
    super("Spy", "1", "Passes each request on to the real provider");
    this.real = real;
  }

  @Override
  public Service getService(String type, String algorithm) {
    types.add(type);
    return real.getService(type, algorithm);
  }
}
