package io.hsmbridge.connection;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.Errors;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.locate.LogConfig;
import io.hsmbridge.socket.RefusedLogin;
import io.hsmbridge.socket.StoredLogin;
import io.hsmbridge.software.SoftwareOnlyThreads;
import java.io.IOException;
import java.lang.ref.Reference;
import java.security.Provider;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.security.auth.login.LoginException;

/** A provider's session with the HSM, and its login; the keys made through the provider share it. */
public final class Connection {

  private static final AtomicReference<Connection> LENT = new AtomicReference<>();

  /**
   * The login with the system's credentials that was refused last. The JDK makes a provider that {@code java.security}
   * names at least twice, and again and again if that fails, so that one wrong password would soon lock the account.
   */
  private static final AtomicReference<RefusedLogin> REFUSED = new AtomicReference<>();

  /** Frames of the JDK, by their module, and of the bridge. */
  private static final Pattern NO_PROGRAM =
      Pattern.compile("(java|jdk)\\..*|[^/]*/(io\\.hsmbridge|com\\.amazonaws\\.cloudhsm\\.jce|org\\.jpype)\\..*");

  private final Approvals approvals = new Approvals(this);
  private final Set<List<String>> additions = ConcurrentHashMap.newKeySet();
  private final JvmEnvironment surroundings;
  private final boolean hasLimits;

  /** Whether this is the default HSM, whose providers can share a session. */
  private final boolean shares;

  private volatile SharedSession session;
  private String systemUser;
  private boolean explicit;
  private volatile boolean ownLogin;
  private volatile boolean fresh;

  private Connection(Locator.Found found, boolean shares) {
    this.session = new SharedSession(found);
    this.shares = shares;
    this.surroundings = new JvmEnvironment(found.addition());
    this.hasLimits = appliesLimits(found.engine());
  }

  /** Opens a session with the default HSM, see {@link Locator}. */
  public static Connection open() throws IOException, ProviderInitializationException {
    return new Connection(Locator.find(null, null), true);
  }

  /**
   * Opens a session with the HSM of a cluster, and logs in with the system's credentials if there are any.
   *
   * @param logging null for what the configuration file says
   */
  public static Connection forCluster(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException, LoginException {
    Connection own = new Connection(Locator.find(cluster, logging), false);
    try {
      own.loginWithSystemCredentials();
      return own;
    } catch (LoginException e) {
      own.end();
      throw e;
    }
  }

  /** Lends the connection of a registered provider to the next one that is made, so that both share one login. */
  public static void lendToNextProvider(Connection connection) {
    LENT.set(connection);
  }

  /**
   * Returns the connection for a provider that is being made, and logs in with the system's credentials if there are
   * any. It is the lent one if that has the same user or none yet, else a new one, which shares the session of other
   * default providers with the same user.
   *
   * @param byProgram whether the program makes the provider; if JCA does, a lent connection stays lent
   * @throws LoginException if the credentials are wrong or the account is locked; a lent connection stays lent
   */
  public static Connection forNewProvider(boolean byProgram)
      throws IOException, ProviderInitializationException, LoginException {
    Connection lent = byProgram ? LENT.getAndSet(null) : null;
    if (lent != null && (lent.ownLogin || lent.fresh)) {
      lent.fresh = false;
      return lent;
    }
    Connection own = open();
    try {
      // This also checks the password if another provider is logged in already.
      own.loginWithSystemCredentials();
      if (lent == null || !lent.takesOver(own)) {
        return own;
      }
    } catch (LoginException e) {
      own.end();
      LENT.compareAndSet(null, lent);
      throw e;
    }
    own.end();
    return lent;
  }

  /** Ends the session unless other providers share it. */
  private void end() {
    if (!session.isLeftToOthers()) {
      engine().close();
    }
  }

  private synchronized boolean takesOver(Connection other) throws LoginException {
    if (systemUser == null && !explicit) {
      loginWithSystemCredentials();
    }
    return Objects.equals(systemUser, other.systemUser);
  }

  /**
   * Logs in with the system's credentials, if there are any, for the provider that is made next, which then need not
   * try them again. If they are wrong or the account is locked, it closes the session and throws.
   */
  public void useSystemLogin() throws LoginException {
    try {
      loginWithSystemCredentials();
    } catch (LoginException e) {
      end();
      throw e;
    }
    fresh = true;
  }

  /** Ignores the system's credentials: the host logs in itself. */
  public void useOwnLogin() {
    ownLogin = true;
  }

  public Engine engine() {
    return session.engine;
  }

  public boolean sharesKeysWith(Connection other) {
    return session == other.session;
  }

  public Approvals approvals() {
    return approvals;
  }

  /** Tells the engine of the additions in a provider's surroundings, when it is first used. */
  public void noticeUseOf(Provider provider) {
    surroundings.notice(provider, (name, detail) -> useAddition(name, detail, () -> "", Errors::unchecked));
  }

  /** Tells whether the engine has yet to hear of a use, and this thread can tell it. */
  public boolean isNewAddition(String name, String detail) {
    return !additions.contains(List.of(name, detail)) && !SoftwareOnlyThreads.isMarked();
  }

  public boolean hasLimits() {
    return hasLimits;
  }

  private static boolean appliesLimits(Engine engine) {
    try {
      return engine.strictness().equals("limits");
    } catch (HsmException e) {
      return false; // an older daemon lacks the method
    }
  }

  /** Tells of an addition for which no checked exception of AWS is known. */
  public void useAddition(String name, String detail) {
    useAddition(name, detail, Errors::unchecked);
  }

  /**
   * Tells the engine that the program uses what AWS lacks, and where; once, unless the engine refuses it.
   *
   * @param name of a row in the engine's table, docs/additions.md
   * @param detail such as the name of an algorithm; never a secret
   * @param exception makes AWS's exception of a refusal
   */
  public <E extends Exception> void useAddition(String name, String detail, Function<HsmException, E> exception)
      throws E {
    useAddition(name, detail, Connection::place, exception);
  }

  private <E extends Exception> void useAddition(
      String name, String detail, Supplier<String> place, Function<HsmException, E> exception) throws E {
    if (!isNewAddition(name, detail)) {
      return;
    }
    try {
      engine().useAddition(name, detail, place.get());
    } catch (HsmException e) {
      if (e.getMessage().contains("(" + name)) {
        throw exception.apply(e);
      }
      // An older daemon lacks the method or the row. Other failures are left to the operation that needs the HSM.
      if (e.code() != ReturnCodes.ARGUMENTS_BAD) {
        return;
      }
    }
    additions.add(List.of(name, detail));
  }

  /** Returns the program's nearest frame, and the test that led there from another file: frameworks use reflection. */
  private static String place() {
    StackTraceElement nearest = null;
    StackTraceElement last = null;
    for (StackTraceElement at : new Throwable().getStackTrace()) {
      if (!NO_PROGRAM.matcher(at.getModuleName() + "/" + at.getClassName()).matches()) {
        nearest = nearest == null ? at : nearest;
        last = at;
      } else if (last != null && at.getClassName().equals("java.lang.reflect.Method")) {
        break;
      }
    }
    String place = nearest == null ? "" : nearest.toString().replaceFirst(".*/", "");
    return last == null || Objects.equals(last.getFileName(), nearest.getFileName())
        ? place
        : place + " from " + last.getMethodName() + "(" + last.getFileName() + ":" + last.getLineNumber() + ")";
  }

  /** Signs as {@link Engine#sign} does, with approvals if the HSM wants them. */
  public byte[] sign(long key, long mechanism, byte[] parameter, byte[] data) {
    try {
      return engine().sign(key, mechanism, parameter, data);
    } catch (HsmException e) {
      if (e.code() != ReturnCodes.QUORUM_REQUIRED) {
        throw e;
      }
      return approvals.sign(e, key, mechanism, parameter, data);
    }
  }

  /**
   * Asks the engine about a size, curve or parameter set before a key is generated, and throws its refusal. It answers
   * nobody who is not logged in, which is no error yet: a program may log in until then.
   */
  public void checkGeneration(long mechanism, Map<String, Object> template) {
    try {
      engine().checkGeneration(mechanism, template);
    } catch (HsmException e) {
      if (e.code() != ReturnCodes.USER_NOT_LOGGED_IN) {
        throw e;
      }
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  private synchronized void loginWithSystemCredentials() throws LoginException {
    Optional<Credentials> found = Credentials.ofSystem();
    if (found.isEmpty()) {
      return;
    }
    // A program that makes its provider itself gets the HSM's answer each time.
    boolean remembers = SilentLoader.isAtWork();
    try (Credentials credentials = found.get()) {
      credentials.present((user, password) -> loginWith(user, password, remembers));
      systemUser = credentials.user();
      engine().readLoginFrom(Connection::presentSystemCredentials);
      join(systemUser);
    } catch (HsmException e) {
      boolean isWrong = e.code() == ReturnCodes.PIN_INCORRECT;
      throw Errors.login(
          isWrong ? new HsmException(e.code(), e.getMessage() + " The password came from HSM_PASSWORD.") : e);
    }
  }

  private void loginWith(String user, byte[] password, boolean remembers) {
    StoredLogin login = new StoredLogin(user, password);
    RefusedLogin last = REFUSED.get();
    if (remembers && last != null && !last.allows(login)) {
      throw new HsmException(last.refusal().code(), last.refusal().getMessage());
    }
    try {
      engine().login(user, password);
    } catch (HsmException e) {
      if (RefusedLogin.isAboutCredentials(e)) {
        REFUSED.set(new RefusedLogin(login, e, null));
      }
      throw e;
    }
  }

  private static void presentSystemCredentials(BiConsumer<String, byte[]> receiver) {
    Optional<Credentials> found = Credentials.ofSystem();
    if (found.isPresent()) {
      try (Credentials credentials = found.get()) {
        credentials.present(receiver);
      }
    }
  }

  /** Refuses an explicit login or logout while system credentials are in use. */
  public synchronized void requireExplicitLogin() {
    if (systemUser != null) {
      throw new IllegalStateException("Explict login unavailable using system credentials.");
    }
  }

  public synchronized void login(Credentials credentials) throws LoginException {
    try {
      credentials.present(engine()::login);
      explicit = true;
      join(credentials.user());
    } catch (HsmException e) {
      throw Errors.login(e);
    }
  }

  private void join(String user) {
    if (shares) {
      session = session.joined(user.toLowerCase(Locale.ROOT));
    }
  }

  /** Ends the login; that of other providers, which may be for the same user, stays. */
  public synchronized void logout() throws LoginException {
    try {
      if (session.isLeftToOthers()) {
        session = new SharedSession(Locator.find(null, null));
      } else {
        engine().logout();
      }
    } catch (IOException | ProviderInitializationException e) {
      throw new LoginException(e.getMessage());
    } catch (HsmException e) {
      throw Errors.login(e);
    }
    systemUser = null;
    explicit = false;
  }
}
