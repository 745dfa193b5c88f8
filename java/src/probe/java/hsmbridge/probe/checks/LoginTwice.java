package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.io.IOException;
import java.security.AuthProvider;
import javax.security.auth.callback.CallbackHandler;

@Fact(
    summary = "A program cannot log in explicitly when HSM_USER and HSM_PASSWORD are set.",
    source = "seen, https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/26",
    prints = "IllegalStateException: Explict login unavailable using system credentials.…")
final class LoginTwice implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    hsm.aesKey();
    AuthProvider provider = (AuthProvider) hsm.provider();
    // An empty password would count as a wrong one.
    CallbackHandler withoutPassword =
        callbacks -> {
          throw new IOException("The probe gives no password here.");
        };

    return Trial.of(() -> provider.login(null, withoutPassword));
  }
}
