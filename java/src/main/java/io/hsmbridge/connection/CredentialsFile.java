package io.hsmbridge.connection;

import io.hsmbridge.engine.Log;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.text.Quoting;
import io.hsmbridge.text.Text;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;

/**
 * The login in {@code HsmCredentials.properties} on the class path.
 *
 * @param asSaved the content in the encoding that the file has
 * @param asLatin1 the content as {@link Properties#load(InputStream)} would read it
 */
record CredentialsFile(Properties asSaved, Properties asLatin1) {

  private static final String NAME = "HsmCredentials.properties";

  /** Returns the first file that has a login. One that is unusable is logged. */
  static Optional<CredentialsFile> find() {
    ClassLoader own = CredentialsFile.class.getClassLoader();
    return Stream.of(own, Thread.currentThread().getContextClassLoader())
        .filter(Objects::nonNull)
        .distinct()
        .flatMap(loader -> read(loader).stream())
        .findFirst();
  }

  private static Optional<CredentialsFile> read(ClassLoader loader) {
    try (InputStream in = loader.getResourceAsStream(NAME)) {
      return in == null ? Optional.empty() : Optional.of(parse(Text.read(in)));
    } catch (IOException | IllegalArgumentException e) {
      Log.LOGGER.warning(
          NAME + " cannot be read, so it logs nobody in: " + Quoting.reason(e) + ".");
      return Optional.empty();
    }
  }

  private static CredentialsFile parse(byte[] content) throws IOException {
    Properties asSaved = load(Text.decodeProperties(content));
    if (loginNames().anyMatch(name -> asSaved.getProperty(name, "").isEmpty())) {
      throw Refusal.malfunction(new IOException("it needs both HSM_USER and HSM_PASSWORD"));
    }
    return new CredentialsFile(asSaved, load(new String(content, StandardCharsets.ISO_8859_1)));
  }

  private static Properties load(String text) throws IOException {
    Properties properties = new Properties();
    properties.load(new StringReader(text));
    return properties;
  }

  private static Stream<String> loginNames() {
    return Stream.of(Credentials.USER, Credentials.PASSWORD);
  }

  /** Returns whether the login is another one, or none, for a reader that expects Latin-1. */
  boolean dependsOnEncoding() {
    return loginNames()
        .anyMatch(name -> !asSaved.getProperty(name).equals(asLatin1.getProperty(name)));
  }

  @Override
  public String toString() {
    return NAME;
  }
}
