package io.hsmbridge.testing;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.json.JsonNode;
import io.hsmbridge.locate.Locator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.security.auth.login.LoginException;

/**
 * A new, empty HSM for a test, whose provider is registered and logged in until the HSM is closed.
 *
 * <pre>
 * try (TemporaryHsm hsm = new TemporaryHsm()) {
 *   KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", "CloudHSM");
 *   …
 * }
 * </pre>
 *
 * <p>With JUnit 5 a field of the test class does the same: {@code @AutoClose TemporaryHsm hsm = new TemporaryHsm();}.
 * With JUnit 4 and TestNG, make it before each test and close it after.
 *
 * <p>Until it is closed, the system properties {@code HSM_USER} and {@code HSM_PASSWORD} are those of its crypto user,
 * so that providers which the tested program makes use the same HSM. As JCA's list of providers is the JVM's, a JVM has
 * one such HSM at a time.
 */
public final class TemporaryHsm implements AutoCloseable {

  private static final String NAME = CloudHsmProvider.PROVIDER_NAME;
  private static final Supply HSMS = new Supply();
  private static final AtomicBoolean TAKEN = new AtomicBoolean();

  private final AtomicBoolean open = new AtomicBoolean(true);
  private final Map<String, String> properties = new HashMap<>();
  private final Path home;
  private final String user;
  private final String password;
  private final Provider provider;
  private final Provider displaced;
  private final int position;
  private Connection connection;

  /**
   * Makes the HSM and registers its provider behind all others; one of the same name comes back when this is closed.
   *
   * @throws IllegalStateException if this JVM has one that is not closed, or none can be made; the message says why
   */
  public TemporaryHsm() {
    if (Locator.isHosted()) {
      throw new IllegalStateException(
          "Python hosts this JVM, and its programs use the HSM of the host: run these tests with plain java.");
    }
    if (TAKEN.getAndSet(true)) {
      throw new IllegalStateException(
          "This JVM has a TemporaryHsm that is not closed: close it after each test, and run tests that have one in"
              + " turn, or in several JVMs.");
    }
    displaced = Security.getProvider(NAME);
    position = Arrays.asList(Security.getProviders()).indexOf(displaced) + 1;
    try {
      JsonNode made = HSMS.ask("");
      home = Path.of(made.text("home"));
      user = made.text("user");
      password = made.text("password");
    } catch (IOException e) {
      TAKEN.set(false);
      throw new IllegalStateException("No HSM can be made: " + e.getMessage(), e);
    }
    try {
      // The user's own configuration may lead to another HSM.
      Path configuration = Files.writeString(home.resolve("cloudhsm-jce.cfg"), "{}");
      set("hsmbridge.config", configuration.toString());
      set("hsmbridge.home", home.toString());
      set("HSM_USER", user);
      set("HSM_PASSWORD", password);
      connection = Connection.open();
      connection.useSystemLogin();
      Connection.lendToNextProvider(connection);
      provider = new CloudHsmProvider();
    } catch (IOException | ProviderInitializationException | LoginException e) {
      close();
      throw new IllegalStateException(e.getMessage(), e);
    }
    Security.removeProvider(NAME);
    Security.addProvider(provider);
  }

  private void set(String name, String value) {
    properties.put(name, System.getProperty(name));
    System.setProperty(name, value);
  }

  /**
   * Starts an empty AWS, for tests of programs that use CloudHSM's API or KMS. It needs no HSM of this class.
   *
   * @return where it is; close it after the tests
   * @throws IllegalStateException if it does not start; the message says why
   */
  public static AwsEndpoint aws() {
    try {
      return new AwsEndpoint();
    } catch (IOException e) {
      throw new IllegalStateException("AWS's API does not start: " + e.getMessage(), e);
    }
  }

  /**
   * Returns the registered provider.
   *
   * @return the provider {@code CloudHSM}
   */
  public Provider provider() {
    return provider;
  }

  /**
   * Returns the folder of the HSM, for programs that the test starts: {@code HSMBRIDGE_HOME} names it to them.
   *
   * @return an absolute path
   */
  public Path home() {
    return home;
  }

  /**
   * Returns the name of the crypto user.
   *
   * @return what {@code HSM_USER} is set to
   */
  public String user() {
    return user;
  }

  /**
   * Returns the password of the crypto user, which is random.
   *
   * @return what {@code HSM_PASSWORD} is set to
   */
  public String password() {
    return password;
  }

  /**
   * Orders that something goes wrong with the HSM, in place of what was ordered before. Programs meet it with their next
   * operation.
   *
   * <pre>
   * hsm.fault("--fail", "sign", "--times", "2");
   * …
   * hsm.fault("--clear");
   * </pre>
   *
   * @param options those of the command {@code hsmbridge fault}
   * @throws IllegalArgumentException if the command has no such options; the message says why
   */
  public void fault(String... options) {
    try {
      HSMS.ask(home.getFileName() + " " + String.join(" ", options).replaceAll("\\s+", " "));
    } catch (IOException e) {
      throw new IllegalArgumentException("No fault is ordered: " + e.getMessage(), e);
    }
  }

  /**
   * Calls a program before, during and after a fault. In the end no fault is left, whatever the program does.
   *
   * @param drill what goes wrong
   * @param program such as {@code () -> service.sign(data)}; an {@link Error} of it ends the drill
   * @return what the program did
   * @throws AssertionError if the program never met the fault, or failed before it
   */
  public Outcome drill(Drill drill, Drill.Program program) {
    List<Exception> errors = new ArrayList<>();
    try {
      JsonNode said = HSMS.ask(home.getFileName() + " drill " + drill.name().toLowerCase(Locale.ROOT).replace('_', '-'));
      while (said.flag("call") != null) {
        String result = "stop";
        try {
          program.call();
          result = "returned";
        } catch (Exception e) {
          errors.add(e);
          result = "threw " + e;
        } finally {
          said = HSMS.ask(result);
        }
      }
      return new Outcome(
          said.number("calls"),
          said.number("succeeded"),
          List.copyOf(errors),
          said.flag("recovered"),
          Duration.ofNanos(said.number("nanoseconds")),
          said.number("logins"),
          said.text("sentence"));
    } catch (IOException e) {
      throw new AssertionError(e.getMessage(), errors.isEmpty() ? null : errors.get(0));
    }
  }

  /**
   * Removes the HSM with all its keys, and every provider of the name {@code CloudHSM} that the test registered.
   * Closing twice does nothing.
   *
   * @throws IllegalStateException if the HSM cannot be removed; the message says why
   */
  @Override
  public void close() {
    if (!open.getAndSet(false)) {
      return;
    }
    if (connection != null) {
      // Else its sockets would stay until the provider is garbage.
      connection.engine().close();
    }
    Security.removeProvider(NAME);
    if (displaced != null) {
      Security.insertProviderAt(displaced, position);
    }
    properties.forEach(
        (name, value) -> {
          if (value == null) {
            System.clearProperty(name);
          } else {
            System.setProperty(name, value);
          }
        });
    try {
      HSMS.ask(home.getFileName().toString());
    } catch (IOException e) {
      throw new IllegalStateException("The HSM in " + home + " cannot be removed: " + e.getMessage(), e);
    } finally {
      TAKEN.set(false);
    }
  }
}
