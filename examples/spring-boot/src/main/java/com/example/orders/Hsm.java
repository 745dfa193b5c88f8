package com.example.orders;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import jakarta.annotation.PreDestroy;
import java.io.IOException;
import java.security.AuthProvider;
import java.security.Provider;
import java.security.Security;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.login.LoginException;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/** Logs in to the HSM when the application starts, and logs out when it stops. */
@Component
class Hsm {
  private final AuthProvider provider;

  Hsm(
      @Value("${orders.hsm.user}") String user,
      @Value("${orders.hsm.password}") String password)
      throws IOException, LoginException, ProviderInitializationException {
    provider = new CloudHsmProvider();
    Security.addProvider(provider);

    char[] pin = (user + ":" + password).toCharArray();
    provider.login(null, callbacks -> ((PasswordCallback) callbacks[0]).setPassword(pin));
  }

  Provider provider() {
    return provider;
  }

  @PreDestroy
  void logOut() throws LoginException {
    Security.removeProvider(provider.getName());
    provider.logout();
  }
}
