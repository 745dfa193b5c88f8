package io.hsmbridge.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PropertiesFileTest {

  private static final String FILE =
      """
      HSM_Type\u00a0=\u00a0hsm1.medium
      # keystore = target/keys.p12
      twin = src\\users\\new, \\
        more
      user.orders: Grüße
      """;

  @ParameterizedTest
  @CsvSource({"UTF-8, true", "UTF-16LE, true", "UTF-16BE, true", "ISO-8859-1, false"})
  void findsTheKeysInEachEncoding(String encoding, boolean hasMark) throws IOException {
    String saved = (hasMark ? "\uFEFF" : "") + FILE.replace("\n", "\r\n");

    assertEquals(
        Set.of("hsmtype", "twin", "user"), PropertiesFile.keysIn(saved.getBytes(encoding)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE", "UTF-32", "X-UTF-32LE-BOM"})
  void refusesOtherFormsOfUnicode(String encoding) throws IOException {
    byte[] content = FILE.getBytes(encoding);

    IOException refusal = assertThrows(IOException.class, () -> PropertiesFile.keysIn(content));

    assertTrue(refusal.getMessage().endsWith("save it as UTF-8"), refusal.getMessage());
  }
}
