package io.hsmbridge.caller;

import java.util.Map;

/**
 * Where the program has got a key or a keystore. A library may use it on a thread of its own, whose
 * stack has no line of the team.
 */
public final class KeyOrigin {

  public static final KeyOrigin UNKNOWN = new KeyOrigin(Map.entry("", Map.of()));

  /** Its values are of the JDK's classes, so that a server's threads keep no class loader. */
  private static final ThreadLocal<Map.Entry<String, Map<String, Object>>> OF_THREAD =
      new ThreadLocal<>();

  private final Map.Entry<String, Map<String, Object>> domainAndPlace;

  private KeyOrigin(Map.Entry<String, Map<String, Object>> domainAndPlace) {
    this.domainAndPlace = domainAndPlace;
  }

  /** Returns a site of the team as an origin. For any other, the thread's latest origin goes on. */
  public static KeyOrigin at(CallSite site) {
    KeyOrigin latest = ofThread();
    CallChain chain = site.chain();
    return chain.isAway(latest)
        ? latest
        : new KeyOrigin(Map.entry(chain.domain(), chain.place(latest).fields()));
  }

  /** Notes where the program has got a key, and returns the key. Any other object is ignored. */
  public static <K> K give(K key, CallSite site) {
    if (key instanceof KeyWithOrigin own) {
      own.origin = at(site);
    }
    return key;
  }

  /** Notes that this thread now works with a key, which may be another provider's, or null. */
  public static void workWith(Object key) {
    KeyOrigin origin = key instanceof KeyWithOrigin own ? own.origin : UNKNOWN;
    origin.enterThread();
  }

  /** Makes this the origin of what the thread does next. */
  public void enterThread() {
    OF_THREAD.set(domainAndPlace);
  }

  static KeyOrigin ofThread() {
    Map.Entry<String, Map<String, Object>> latest = OF_THREAD.get();
    return latest == null ? UNKNOWN : new KeyOrigin(latest);
  }

  /** Returns the beginning of the team's package there, such as {@code com.example}. */
  String domain() {
    return domainAndPlace.getKey();
  }

  /** Returns the place; empty if it is not known. */
  Place place() {
    return new Place(domainAndPlace.getValue());
  }
}
