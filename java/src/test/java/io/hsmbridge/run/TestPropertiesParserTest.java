package io.hsmbridge.run;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TestPropertiesParserTest {

  private static final String FILE =
      """
      mode = fips
      # Production
      hsms = 3
      twin = src/test/production, keys.json
      configure-jce = --enable-ecdh-without-kdf --default-retry-mode off
      user.orders = Grüße #1 = zwei
      user.batch = test-password
      environment-login = batch
      accept.hkdf = Only in tests
      expect.ecdsa-p1363 = A probe
      fail-on = fails
      """;

  private static TestProperties parse(byte[] content) throws IOException {
    return new TestPropertiesParser(content).parse("the file");
  }

  private static TestProperties parse(String text) throws IOException {
    return parse(text.getBytes(UTF_8));
  }

  @Test
  void readsEachKey() throws IOException {
    TestProperties file = parse(FILE);

    List<Path> twin = List.of(Path.of("src/test/production"), Path.of("keys.json"));
    Switches switches =
        new Switches(Map.of("enable_ecdh_without_kdf", "true", "default_retry_mode", "\"off\""));
    assertEquals(new Shape("true", "", "fips", "3", twin, switches), file.shape());
    assertEquals(Map.of("orders", "Grüße #1 = zwei", "batch", "test-password"), file.users());
    assertEquals(Optional.of("batch"), file.environmentLogin());
    assertEquals(Map.of("hkdf", "Only in tests"), file.accepted());
    assertEquals(Map.of("ecdsa-p1363", "A probe"), file.expected());
    assertEquals("fails", file.failOn());
  }

  @Test
  void theUserOfTheEnvironmentComesFirst() throws IOException {
    assertEquals(List.of("batch", "orders"), List.copyOf(parse(FILE).users().keySet()));
  }

  @Test
  void anEmptyFileNamesNothing() throws IOException {
    TestProperties file = parse("");

    assertEquals(Shape.DEFAULT, file.shape());
    assertEquals("may-fail", file.failOn());
  }

  @Test
  void itsTextHasNoPassword() throws IOException {
    assertFalse(parse(FILE).toString().contains("test-password"));
  }

  @ParameterizedTest
  @CsvSource({
    "UTF-8, true",
    "UTF-16LE, true",
    "UTF-16LE, false",
    "UTF-16BE, true",
    "ISO-8859-1, false"
  })
  void takesEachEncodingWithTheLineEndsOfWindows(String encoding, boolean hasMark)
      throws IOException {
    String saved = (hasMark ? "\uFEFF" : "") + FILE.replace("\n", " \t\r\n");

    assertEquals(parse(FILE), parse(saved.getBytes(encoding)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "mode = fips            | Mode: FIPS",
        "mode = fips            | mode=\"fips\"",
        "mode = fips            | mode = fips # as in production",
        "mode = fips            | mode\u00a0=\u00a0fips",
        "mode = non-fips        | mode = NON_FIPS",
        "hsm-type = hsm1.medium | hsmType = hsm1.medium",
        "fail-on = may-fail     | fail_on = MAY_FAIL",
        "twin = src/test/new    | twin = src\\test\\new",
        "twin = src/test/new    | twin = src\\\\test\\\\new",
        "twin = src/zäh         | twin = src/z\\u00e4h",
        "user.app = password    | USER.App = password",
        "configure-jce = --enable-ecdh-without-kdf | configure-jce = --enable-ecdh-without-kdf,",
      })
  void takesOtherSpellings(String usual, String other) throws IOException {
    assertEquals(parse(usual), parse(other));
  }

  @ParameterizedTest
  @CsvSource({
    "hsm, hsms",
    "type, hsm-type",
    "clusterMode, mode",
    "hsmbridge.twin, twin",
    "users.alice, user.NAME",
    "user, user.NAME",
    "accepted.search-for-each-operation, accept.NAME",
    "login, environment-login",
    "configure, configure-jce",
  })
  void anUnknownKeyNamesTheNearest(String key, String nearest) {
    String message =
        assertThrows(IllegalArgumentException.class, () -> parse(key + " = a secret")).getMessage();

    assertTrue(
        message.startsWith("there is no key \"" + key + "\". The nearest is " + nearest + ","),
        message);
    assertFalse(message.contains("a secret"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mode = fips\nMode = non-fips|it has the key mode twice",
        "environment-login = true|there is no line user.true",
        "fail-on = always|fail-on is may-fail, fails or never, not \"always\"",
        "configure-jce = --enable-ecdh|The nearest is --enable-ecdh-without-kdf",
        "configure-jce = -a 10.0.0.1|Leave out addresses",
      })
  void aMistakeIsNamed(String lineAndMessage) {
    String[] parts = lineAndMessage.split("\\|");

    String message =
        assertThrows(IllegalArgumentException.class, () -> parse(parts[0])).getMessage();

    assertTrue(message.contains(parts[1]), message);
  }
}
