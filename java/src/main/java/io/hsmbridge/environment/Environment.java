package io.hsmbridge.environment;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.locate.ClusterConfig;
import io.hsmbridge.locate.Locator;
import io.hsmbridge.locate.LogConfig;
import java.io.IOException;
import java.security.Provider;
import java.util.Map;
import java.util.Optional;

/** What differs between an ordinary program and one that tests run. */
public interface Environment {

  /** The errors after which an environment may have advice. */
  enum Problem {
    WRONG_PASSWORD,
    NO_LOGIN,
    LOGIN_BESIDE_SYSTEM_LOGIN,
    LOST_CONNECTION
  }

  /** Runs before the program or hsmbridge creates a provider. */
  void beforeNewProvider();

  /** Opens a session with the HSM of a new provider; otherwise as {@link Locator#find}. */
  Locator.Result openSession(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException;

  /** Returns what stands for the process's variables of a login; nothing if those apply. */
  Optional<Map<String, String>> loginVariables();

  /** Returns whether each test is judged by itself, so that the engine counts anew for each. */
  boolean judgesEachTest();

  /** Returns a number that changes when a test has been judged. */
  long testNumber();

  /**
   * Notes a step of the program's start, such as its login, and returns whether it may replace the
   * same step of an earlier start in this JVM.
   *
   * @param step equal for the same step of each start
   */
  boolean mayReplaceEarlier(String step);

  /**
   * Lets a new provider take the place of a registered one that a new JVM would not have.
   *
   * @param mayReplace the result of {@link #mayReplaceEarlier} for the new provider
   * @return what the new provider must run whenever it is asked for its name
   */
  Runnable prepareRegistration(String name, boolean mayReplace);

  /** Returns the name that a provider has now: another one while a new provider takes its place. */
  String nameOf(Provider provider, String ownName);

  /** Returns the sentences that end a message, each after a space; they may be none. */
  String adviceAfter(Problem problem);

  /** Returns the same for a missing key, if the end of an earlier test has removed it. */
  String adviceOnMissingKey(HsmException refusal);
}
