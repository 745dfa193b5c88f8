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

/** The environment of a program that starts once, and uses the HSM that its user has set up. */
public final class OrdinaryEnvironment implements Environment {

  @Override
  public void beforeNewProvider() {}

  @Override
  public Locator.Result openSession(ClusterConfig cluster, LogConfig logging)
      throws IOException, ProviderInitializationException {
    return Locator.find(cluster, logging);
  }

  @Override
  public Optional<Map<String, String>> loginVariables() {
    return Optional.empty();
  }

  @Override
  public boolean judgesEachTest() {
    return false;
  }

  @Override
  public long testNumber() {
    return 0;
  }

  @Override
  public boolean mayReplaceEarlier(String step) {
    return false;
  }

  @Override
  public Runnable prepareRegistration(String name, boolean mayReplace) {
    return () -> {};
  }

  @Override
  public String nameOf(Provider provider, String ownName) {
    return ownName;
  }

  @Override
  public String adviceAfter(Problem problem) {
    return "";
  }

  @Override
  public String adviceOnMissingKey(HsmException refusal) {
    return "";
  }
}
