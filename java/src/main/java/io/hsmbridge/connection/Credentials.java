package io.hsmbridge.connection;

import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.SystemText;
import io.hsmbridge.text.Text;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/** A user's name and password; closing wipes the password. */
public final class Credentials implements AutoCloseable {

  static final String USER = "HSM_USER";
  static final String PASSWORD = "HSM_PASSWORD";

  /** Equals {@link #USER} if a test's fixture has set that, and production may not. */
  private static final String FIXTURE_USER = "HSMBRIDGE_FIXTURE_USER";

  private final String user;

  /** In UTF-8; null if the JVM could not read all characters. */
  private final byte[] password;

  /** The finding that their source is, or null. */
  private final String finding;

  private final boolean isProvisional;

  private Credentials(String user, byte[] password, String finding, boolean isProvisional) {
    this.user = user;
    this.password = password;
    this.finding = finding;
    this.isProvisional = isProvisional;
  }

  Credentials(String user, char[] password) {
    this(user, encode(password), null, false);
  }

  /**
   * Looks for {@code HSM_USER} and {@code HSM_PASSWORD}, both in one place: in the system
   * properties, the environment, or {@code HsmCredentials.properties} on the class path.
   */
  static Optional<Credentials> ofSystem() {
    return ofProperties().or(Credentials::ofEnvironmentOrFile);
  }

  /** Looks in the system properties, the only place that a running program can change. */
  static Optional<Credentials> ofProperties() {
    return of(System::getProperty);
  }

  static Optional<Credentials> ofEnvironmentOrFile() {
    return ofEnvironment().or(() -> CredentialsFile.find().flatMap(Credentials::ofFile));
  }

  /** Returns whether {@link #ofSystem} takes the variables that the process was started with. */
  static boolean comeFromVariables() {
    return !areIn(System::getProperty)
        && Environments.current().loginVariables().isEmpty()
        && areIn(System::getenv);
  }

  private static boolean areIn(UnaryOperator<String> source) {
    Optional<Credentials> found = of(source);
    found.ifPresent(Credentials::close);
    return found.isPresent();
  }

  private static Optional<Credentials> ofEnvironment() {
    return Environments.current()
        .loginVariables()
        .map(variables -> of(variables::get))
        .orElseGet(() -> of(System::getenv).map(Credentials::orFromRawEnvironment));
  }

  private static Optional<Credentials> ofFile(CredentialsFile file) {
    String finding = file.dependsOnEncoding() ? "credentials-not-latin1" : null;
    return of(file.asSaved()::getProperty)
        .map(found -> new Credentials(found.user, found.password, finding, false));
  }

  private static Optional<Credentials> of(UnaryOperator<String> source) {
    String user = source.apply(USER);
    String password = source.apply(PASSWORD);
    if (user == null || user.isEmpty() || password == null || password.isEmpty()) {
      return Optional.empty();
    }
    boolean isProvisional = user.equals(source.apply(FIXTURE_USER));
    return Optional.of(
        new Credentials(Text.clean(user), encode(password.toCharArray()), null, isProvisional));
  }

  private Credentials orFromRawEnvironment() {
    return password != null
        ? this
        : new Credentials(
            user, SystemText.bytes(PASSWORD, System.getenv(PASSWORD)), null, isProvisional);
  }

  /** Splits {@code user:password} at the first colon; empty if there is none. */
  static Optional<Credentials> split(char[] pin) {
    for (int colon = 0; colon < pin.length; colon++) {
      if (pin[colon] == ':') {
        char[] password = Arrays.copyOfRange(pin, colon + 1, pin.length);
        try {
          return Optional.of(new Credentials(new String(pin, 0, colon), password));
        } finally {
          Arrays.fill(password, '\0');
        }
      }
    }
    return Optional.empty();
  }

  private static byte[] encode(char[] password) {
    CharBuffer characters = CharBuffer.wrap(password);
    if (SystemText.isLossy(characters)) {
      return null;
    }
    try {
      ByteBuffer encoded = StandardCharsets.UTF_8.newEncoder().encode(characters);
      byte[] bytes = Arrays.copyOf(encoded.array(), encoded.limit());
      Arrays.fill(encoded.array(), (byte) 0);
      return bytes;
    } catch (CharacterCodingException e) {
      return null;
    }
  }

  String user() {
    return user;
  }

  /** Returns whether the program's own login may replace one with these credentials. */
  boolean isProvisional() {
    return isProvisional;
  }

  Optional<String> finding() {
    return Optional.ofNullable(finding);
  }

  /**
   * Passes name and password on. Throws if characters were lost, since the rest would be a wrong
   * password.
   */
  void passTo(BiConsumer<String, byte[]> receiver) {
    if (password == null) {
      throw Refusal.malfunction(
          new HsmException(
              ReturnCodes.ARGUMENTS_BAD, SystemText.remedy("The password of " + user)));
    }
    receiver.accept(user, password);
  }

  @Override
  public void close() {
    if (password != null) {
      Arrays.fill(password, (byte) 0);
    }
  }
}
