package io.hsmbridge.locate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommandLauncherTest {

  @ParameterizedTest
  @CsvSource({"1260, true", "2, false"})
  void onlyAPolicyOfWindowsGetsTheRemedyForAppLocker(int code, boolean hasRemedy) {
    IOException refusal = new IOException("CreateProcess error=" + code + ", in any language");

    String message = CommandLauncher.startFailure(Path.of("python.exe"), refusal).getMessage();

    assertEquals(hasRemedy, message.contains("AppLocker"), message);
  }
}
