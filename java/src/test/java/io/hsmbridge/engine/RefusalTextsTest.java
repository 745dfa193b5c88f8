package io.hsmbridge.engine;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class RefusalTextsTest {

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
  void tellsTheStrictModeFromAnUnknownFinding() {
    var unknown = new HsmException(ReturnCodes.ARGUMENTS_BAD, "There is no finding 'rate'.");

    assertFalse(RefusalTexts.isByStrictMode(unknown, "rate"));
  }
}
