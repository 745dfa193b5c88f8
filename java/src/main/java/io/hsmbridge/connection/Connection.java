package io.hsmbridge.connection;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.caller.CallSite;
import io.hsmbridge.caller.JdkTools;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.environment.Environment.Problem;
import io.hsmbridge.finding.Notice;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.locate.LogConfig;
import java.io.IOException;
import java.lang.ref.Reference;
import java.security.Provider;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import javax.security.auth.login.LoginException;

/**
 * A provider's session with the HSM, and its login; the keys made through the provider share it.
 */
public final class Connection {

  private static final String UNSET_VARIABLES =
      " They come from the environment, for example after loading env.sh. If the program logs in"
          + " itself, unset HSM_USER and HSM_PASSWORD before you start it.";

  private static final String LOGIN_IS_LENT =
      " The program has used the HSM without a login, so `hsmbridge java` has lent it the kept one,"
          + " in place of HSM_USER and HSM_PASSWORD. Call login before the first use, or leave out"
          + " this call.";

  /** Like system credentials, it holds for all providers of the process. */
  private static volatile boolean hasLentLogin;

  private static final AtomicReference<Connection> LENT = new AtomicReference<>();

  private final Approvals approvals = new Approvals(this);
  private final Observer observer = new Observer(this);

  /** Null unless the JDK has created the provider. */
  private final DeferredOpening deferred;

  /** The program's configuration; null for the default HSM, whose providers can share a session. */
  private final ClusterConfig cluster;

  /** Null until a deferred connection is open. It is set last, and so publishes the next two. */
  private volatile SharedSession session;

  private JvmFindings jvmFindings;
  private boolean hasLimits;

  /** Whether the host or a fixture logs in, so that the system credentials do not apply. */
  private volatile boolean ownLogin;

  /** Null while nobody is logged in. */
  private volatile Login login;

  /** The test in which the program has created a default provider with this connection. */
  volatile long createdInTest = DefaultProviders.NEVER;

  private Connection(Locator.Result found, ClusterConfig cluster) {
    this.cluster = cluster;
    this.deferred = null;
    this.jvmFindings = new JvmFindings(found.finding());
    this.hasLimits = appliesLimits(found.engine());
    this.session = new SharedSession(found);
    Connections.add(this);
  }

  private Connection(DeferredOpening deferred) {
    this.cluster = null;
    this.deferred = deferred;
  }

  /** Returns a connection for a provider that the JDK is creating; see {@link DeferredOpening}. */
  public static Connection deferredFor(Provider provider) {
    return new Connection(new DeferredOpening(provider));
  }

  /** Opens a session with the default HSM, see {@link Environment#openSession}. */
  public static Connection open() throws IOException, ProviderInitializationException {
    return new Connection(openSession(null, null), null);
  }

  private static Locator.Result openSession(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    return Environments.choose().openSession(cluster, logging);
  }

  /** Returns a connection with a new session, which logs in as a user and as nobody else. */
  public static Connection loggedIn(Locator.Result session, String user, String password)
      throws LoginException {
    Connection connection = new Connection(session, null);
    connection.useOwnLogin();
    try (Credentials credentials = new Credentials(user, password.toCharArray())) {
      connection.loginOnce(credentials, "");
    }
    return connection;
  }

  /**
   * Opens a session with a cluster and logs in with system credentials, if any. Null logging means
   * the file's.
   */
  public static Connection forCluster(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException, LoginException {
    Environments.choose().beforeNewProvider();
    Connection connection = new Connection(openSession(cluster, logging), cluster);
    connection.useSystemLogin();
    return connection;
  }

  /**
   * Lends the connection of a registered provider to the next new provider, so that both share one
   * login. Returns the one that was lent before; both may be null.
   */
  public static Connection lendToNextProvider(Connection connection) {
    return LENT.getAndSet(connection);
  }

  /**
   * Returns the connection for a new provider, logged in with the system credentials, if any. It is
   * the lent connection if that has the same user or no user yet. Otherwise it is a new one, which
   * shares the session of other default providers with the same user. A lent connection stays lent
   * if the login fails.
   */
  public static Connection forNewProvider()
      throws IOException, ProviderInitializationException, LoginException {
    Environments.choose().beforeNewProvider();

    Connection lent = LENT.getAndSet(null);
    if (lent != null && lent.ownLogin) {
      return lent;
    }

    Connection connection = open();
    try {
      // This also checks the password if another provider is logged in already.
      connection.loginWithSystemCredentials(Credentials.ofSystem());
      if (lent == null || !lent.loginAsSameUser(connection)) {
        return connection;
      }
    } catch (LoginException | InternalException e) {
      connection.failCreation(e);
      LENT.compareAndSet(null, lent);
      throw e;
    }

    connection.release();
    return lent;
  }

  /** Returns whether there is a session; a deferred connection has none before its first use. */
  public boolean isOpen() {
    return session != null;
  }

  /** Returns whether there is a session, or this thread may try to open one. */
  public boolean isUsable() {
    return isOpen() || deferred.isPossible();
  }

  /**
   * Opens a deferred connection, unless it is open.
   *
   * @throws HsmException with the reason, if it cannot be opened
   */
  public void requireOpen() {
    if (isOpen()) {
      return;
    }
    // Before the lock: the thread that holds it may be waiting for the JDK's list of providers.
    if (!deferred.isPossible()) {
      throw Refusal.malfunction(
          new HsmException(
              ReturnCodes.DEVICE_REMOVED,
              "The provider CloudHSM cannot connect while the JDK is loading providers. Use it later."));
    }
    openDeferred();
  }

  private synchronized void openDeferred() {
    if (isOpen()) {
      return;
    }
    Connection opened = deferred.open();
    jvmFindings = opened.jvmFindings;
    hasLimits = opened.hasLimits;
    login = opened.login;
    session = opened.session;
    Connections.add(this);
  }

  /** Records that a new provider cannot log in, while there still is a session to say so. */
  private void failCreation(Exception failure) {
    observer.offer(Notice.failure("new CloudHsmProvider", failure));
    release();
  }

  /** Ends the session unless other providers share it. */
  private void release() {
    if (!session.leave()) {
      engine().close();
    }
  }

  private synchronized boolean loginAsSameUser(Connection other) throws LoginException {
    if (login == null) {
      loginWithSystemCredentials(Credentials.ofSystem());
    }
    return systemUser().equals(other.systemUser());
  }

  /** Returns the user whom the system credentials have logged in. */
  private Optional<String> systemUser() {
    return Optional.ofNullable(login).filter(Login::isBySystem).map(Login::user);
  }

  /** Logs in with the system credentials, if any. Closes the session if the login fails. */
  public void useSystemLogin() throws LoginException {
    useSystemLogin(Credentials.ofSystem());
  }

  void useSystemLogin(Optional<Credentials> found) throws LoginException {
    try {
      loginWithSystemCredentials(found);
    } catch (LoginException | InternalException e) {
      failCreation(e);
      throw e;
    }
  }

  /** Ignores the system credentials, because the host logs in itself. */
  public void useOwnLogin() {
    ownLogin = true;
  }

  public Engine engine() {
    requireOpen();
    return session.engine;
  }

  String address() {
    return session.address();
  }

  /** Returns whether another provider may use the keys of this one, which is open. */
  public boolean sharesKeysWith(Connection other) {
    try {
      other.requireOpen();
    } catch (HsmException e) {
      return false; // the log has the reason
    }
    return session == other.session;
  }

  public Approvals approvals() {
    return approvals;
  }

  public Observer observer() {
    return observer;
  }

  /** Reports the findings about a provider's JVM to the engine, on the provider's first use. */
  public void reportJvm(Provider provider) {
    if (!isOpen()) {
      return;
    }
    jvmFindings.report(
        provider,
        deferred != null && deferred.isAsService(),
        (name, detail) ->
            observer.found(name, detail, JdkTools.PLACE, Work.NONE, ExceptionMapping::unchecked));
  }

  public boolean hasLimits() {
    return hasLimits;
  }

  private static boolean appliesLimits(Engine engine) {
    try {
      return engine.strictness().equals("limits");
    } catch (HsmException e) {
      engine.close();
      throw ExceptionMapping.unchecked(e);
    }
  }

  /** Reports a finding for which no checked exception of AWS is known. */
  public void recordFinding(String name, String detail) {
    recordFinding(name, detail, ExceptionMapping::unchecked);
  }

  /** Reports a finding at the caller's place; see {@link Observer#found}. */
  public <E extends Exception> void recordFinding(
      String name, String detail, Function<HsmException, E> exception) throws E {
    observer.found(name, detail, Observer.place(), Work.NONE, exception);
  }

  /** Signs as {@link Engine#sign} does, with approvals if the HSM requires them. */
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
   * Checks a size, curve or parameter set early. Does nothing without a login: the program may log
   * in later.
   */
  public <E extends Exception> void checkGeneration(
      long mechanism, Map<String, Object> template, Function<HsmException, E> exception) throws E {
    try {
      engine().checkGeneration(mechanism, template);
    } catch (HsmException e) {
      if (e.code() != ReturnCodes.USER_NOT_LOGGED_IN) {
        throw exception.apply(e);
      }
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  private synchronized void loginWithSystemCredentials(Optional<Credentials> found)
      throws LoginException {
    if (found.isEmpty()) {
      return;
    }

    try (Credentials credentials = found.get()) {
      credentials.passTo(engine()::login);
      login = Login.bySystem(credentials);
      engine().readLoginFrom(Connection::passSystemCredentials);
      join(credentials.user());
      credentials.finding().ifPresent(finding -> recordFinding(finding, ""));
    } catch (HsmException e) {
      boolean isWrong = e.code() == ReturnCodes.PIN_INCORRECT;
      throw ExceptionMapping.login(
          isWrong
              ? ExceptionMapping.withCause(
                  new HsmException(
                      e.code(), e.getMessage() + " The password came from HSM_PASSWORD."),
                  e)
              : e);
    }
  }

  private static void passSystemCredentials(BiConsumer<String, byte[]> receiver) {
    Credentials.ofSystem()
        .ifPresent(
            credentials -> {
              try (credentials) {
                credentials.passTo(receiver);
              }
            });
  }

  /**
   * Refuses an explicit login or logout while system credentials are in use.
   *
   * @throws LoginException if a deferred connection cannot be opened
   */
  public void requireExplicitLogin(String method) throws LoginException {
    try {
      requireOpen();
    } catch (HsmException e) {
      throw ExceptionMapping.withCause(new LoginException(e.getMessage()), e);
    }

    Login current = login;
    if (current != null && current.isBySystem() && !current.isProvisional()) {
      throw besideCredentials(
          method,
          (Credentials.comeFromVariables() ? UNSET_VARIABLES : "")
              + Environments.current().adviceAfter(Problem.LOGIN_BESIDE_SYSTEM_LOGIN));
    }
    if (hasLentLogin) {
      throw besideCredentials(method, LOGIN_IS_LENT);
    }
  }

  private static IllegalStateException besideCredentials(String method, String advice) {
    return Refusal.noted(
        "login-beside-credentials",
        method,
        new IllegalStateException("Explict login unavailable using system credentials." + advice));
  }

  /** Notes that the host has lent the program a login, which stands for system credentials. */
  public static void noteLentLogin() {
    hasLentLogin = true;
  }

  public synchronized void login(Credentials credentials) throws LoginException {
    String line = CallSite.current().line();
    boolean mayReplace = Environments.current().mayReplaceEarlier("login " + line);
    try {
      if (login != null && login.isProvisional()) {
        replaceProvisionalLogin(credentials, line);
      } else if (mayReplace && Login.explicit(credentials, line).equals(login)) {
        verify(credentials);
      } else {
        loginOnce(credentials, line);
      }
      observer.succeeded(Work.LOGIN);
    } finally {
      // Also a login that the program repeats while it is logged in.
      observer.loggedIn(credentials.user());
    }
  }

  /** Lets the program's own login replace the present one, which hsmbridge has made. */
  public synchronized void makeLoginProvisional() {
    login = login.asProvisional();
  }

  /** The same user keeps the session keys. After a refusal, nobody is logged in. */
  private void replaceProvisionalLogin(Credentials credentials, String line) throws LoginException {
    if (!login.user().equalsIgnoreCase(credentials.user())) {
      logout();
      loginOnce(credentials, line);
      return;
    }

    try {
      verify(credentials);
    } catch (LoginException e) {
      logout();
      throw e;
    }
    login = Login.explicit(credentials, line);
  }

  private void loginOnce(Credentials credentials, String line) throws LoginException {
    try {
      credentials.passTo(engine()::login);
      login = Login.explicit(credentials, line);
      join(credentials.user());
    } catch (HsmException e) {
      throw ExceptionMapping.login(e);
    }
  }

  /** Tries a login in another session, because beans of an earlier start may still use this one. */
  private void verify(Credentials credentials) throws LoginException {
    try {
      Engine other = openSession(cluster, null).engine();
      try {
        credentials.passTo(other::login);
      } finally {
        other.close();
      }
    } catch (IOException | ProviderInitializationException e) {
      throw ExceptionMapping.withCause(new LoginException(e.getMessage()), e);
    } catch (HsmException e) {
      throw ExceptionMapping.login(e);
    }
  }

  private void join(String user) {
    if (cluster == null) {
      session = session.join(user.toLowerCase(Locale.ROOT));
    }
  }

  /** Logs out. Other providers stay logged in, even with the same user. */
  public synchronized void logout() throws LoginException {
    try {
      if (session.leave()) {
        session = new SharedSession(openSession(null, null));
      } else {
        engine().logout();
      }
    } catch (IOException | ProviderInitializationException e) {
      throw ExceptionMapping.withCause(new LoginException(e.getMessage()), e);
    } catch (HsmException e) {
      throw ExceptionMapping.login(e);
    }
    login = null;
  }
}
