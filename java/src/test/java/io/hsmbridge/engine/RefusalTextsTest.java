package io.hsmbridge.engine;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class RefusalTextsTest {

  private static final HsmException NO_METHOD =
      new HsmException(ReturnCodes.ARGUMENTS_BAD, "There is no method 'useAddition'.");
  private static final HsmException NO_ROW =
      new HsmException(ReturnCodes.ARGUMENTS_BAD, "There is no finding 'rate': update hsmbridge.");

  @Test
  void tellsAMissingMethodFromAWrongArgument() {
    assertTrue(RefusalTexts.lacksMethod(NO_METHOD));
    assertFalse(RefusalTexts.lacksMethod(NO_ROW));
  }

  @Test
  void tellsTheStrictModeFromABusyDaemon() {
    HsmException strict =
        new HsmException(
            ReturnCodes.DEVICE_BUSY,
            "Like AWS, the strict mode refuses a program that is too fast (rate, documented).");
    HsmException busy = new HsmException(ReturnCodes.DEVICE_BUSY, "The rate is too high.");

    assertTrue(RefusalTexts.isByStrictMode(strict, "rate"));
    assertFalse(RefusalTexts.isByStrictMode(busy, "rate"));
  }

  @Test
  void tellsTheStrictModeFromAnOlderDaemon() {
    assertFalse(RefusalTexts.isByStrictMode(NO_METHOD, "rate"));
    assertFalse(RefusalTexts.isByStrictMode(NO_ROW, "rate"));
  }
}
