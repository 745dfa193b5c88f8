package io.hsmbridge.testing;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.locate.Locator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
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
    this(new String[0]);
  }

  /** Makes one with options of {@code hsmbridge temporary}, such as {@code "--mode", "fips", "--as-aws"}. */
  public TemporaryHsm(String... options) {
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
      Map<String, String> made = Supply.HSMS.ask(Supply.line(options));
      home = Path.of(made.get("home"));
      user = made.get("user");
      password = made.get("password");
    } catch (IOException e) {
      TAKEN.set(false);
      throw new IllegalStateException("No HSM can be made: " + e.getMessage(), e);
    }
    try {
      Optional<String> test =
          StackWalker.getInstance()
              .walk(all -> all.map(each -> each.getClassName()).dropWhile(getClass().getName()::equals).findFirst());
      Files.writeString(home.resolve("test"), test.orElse(""));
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
   * Starts an empty AWS, for tests of programs that use CloudHSM's API or KMS. Close it after them.
   *
   * @throws IllegalStateException if it does not start; the message says why
   */
  public static AwsEndpoint aws() {
    try {
      return new AwsEndpoint();
    } catch (IOException e) {
      throw new IllegalStateException("AWS's API does not start: " + e.getMessage(), e);
    }
  }

  /** Returns the registered provider, {@code CloudHSM}. */
  public Provider provider() {
    return provider;
  }

  /** Returns the absolute folder of the HSM; {@code HSMBRIDGE_HOME} names it to programs that the test starts. */
  public Path home() {
    return home;
  }

  /** Returns the name of the crypto user, to which {@code HSM_USER} is set. */
  public String user() {
    return user;
  }

  /** Returns the random password of the crypto user, to which {@code HSM_PASSWORD} is set. */
  public String password() {
    return password;
  }

  /**
   * Orders that something goes wrong with the HSM, in place of what was ordered before. Programs meet it with their next
   * operation.
   *
   * @param options those of {@code hsmbridge fault}, such as {@code "--fail", "sign"} or {@code "--clear"}
   * @throws IllegalArgumentException if the command has no such options; the message says why
   */
  public void fault(String... options) {
    ask(String.join(" ", options), e -> new IllegalArgumentException("No fault is ordered: " + e.getMessage(), e));
  }

  /**
   * Calls a program before, during and after a fault. In the end no fault is left, whatever the program does.
   *
   * @param program such as {@code () -> service.sign(data)}; an {@link Error} of it ends the drill
   * @throws AssertionError if the program never met the fault, or failed before it
   */
  public Outcome drill(Drill drill, Drill.Program program) {
    List<Exception> errors = new ArrayList<>();
    Function<IOException, RuntimeException> failure =
        e -> {
          throw new AssertionError(e.getMessage(), errors.isEmpty() ? null : errors.get(0));
        };
    Map<String, String> said = ask("drill " + drill, failure);
    while (said.containsKey("call")) {
      String result = "stop";
      try {
        program.call();
        result = "returned";
      } catch (Exception e) {
        errors.add(e);
        result = "threw " + e;
      } finally {
        said = Supply.HSMS.ask(result, failure);
      }
    }
    return new Outcome(
        Integer.parseInt(said.get("calls")),
        Integer.parseInt(said.get("succeeded")),
        List.copyOf(errors),
        Boolean.parseBoolean(said.get("recovered")),
        Double.parseDouble(said.get("seconds")),
        Integer.parseInt(said.get("logins")),
        said.get("sentence"));
  }

  /** Returns what {@code hsmbridge report} says of this HSM; the JVM prints the report of all when it ends. */
  public String report() {
    return ask("report", IllegalStateException::new).get("text");
  }

  private Map<String, String> ask(String request, Function<IOException, RuntimeException> failure) {
    return Supply.HSMS.ask(home.getFileName() + " " + request, failure);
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
      Supply.HSMS.ask(home.getFileName().toString());
    } catch (IOException e) {
      throw new IllegalStateException("The HSM in " + home + " cannot be removed: " + e.getMessage(), e);
    } finally {
      TAKEN.set(false);
    }
  }
}
