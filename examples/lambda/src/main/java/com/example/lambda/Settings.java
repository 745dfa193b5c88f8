package com.example.lambda;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The function's settings, from its environment variables.
 *
 * @param keyLabel the label of the private key, KEY_LABEL
 * @param secretFile a file with {@code user:password}, HSM_SECRET_FILE
 */
record Settings(String keyLabel, Path secretFile) {
  static Settings ofEnvironment() {
    return new Settings(needed("KEY_LABEL"), Path.of(needed("HSM_SECRET_FILE")));
  }

  private static String needed(String variable) {
    String value = System.getenv(variable);
    if (value == null) {
      throw new IllegalStateException("The environment variable " + variable + " is not set.");
    }
    return value;
  }

  /**
   * Reads the secret. Change this method to use another source, such as AWS Secrets Manager.
   *
   * @return {@code user:password}, for the caller to overwrite
   */
  char[] readSecret() throws IOException {
    // Avoid a String, which would stay in memory until it is garbage-collected.
    byte[] bytes = Files.readAllBytes(secretFile);
    CharBuffer text = StandardCharsets.UTF_8.decode(ByteBuffer.wrap(bytes));
    int length = text.length();
    while (length > 0 && text.charAt(length - 1) == '\n') {
      length--;
    }
    char[] secret = new char[length];
    text.get(secret);
    Arrays.fill(bytes, (byte) 0);
    Arrays.fill(text.array(), '\0');
    return secret;
  }
}
