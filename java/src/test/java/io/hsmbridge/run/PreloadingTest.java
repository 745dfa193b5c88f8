package io.hsmbridge.run;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import org.junit.jupiter.api.Test;

class PreloadingTest {

  @Test
  void eachNameIsThatOfAClass() {
    assertDoesNotThrow(Preloading::loadOwnClasses);
  }
}
