package io.hsmbridge.testcontainers;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.hsmbridge.engine.Release;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import org.junit.jupiter.api.Test;

class OneVersionTest {

  @Test
  void jarOfTheSameVersionPasses() {
    assertNull(OneVersion.mismatch());
  }

  @Test
  void jarThatNamesNoVersionIsRefusedWithBoth() throws Exception {
    URL ownClasses = OneVersion.class.getProtectionDomain().getCodeSource().getLocation();

    try (var withoutRelease = new URLClassLoader(new URL[] {ownClasses}, null)) {
      Method mismatch =
          withoutRelease.loadClass(OneVersion.class.getName()).getDeclaredMethod("mismatch");
      mismatch.setAccessible(true);
      String message = (String) mismatch.invoke(null);

      String both = Release.VERSION + ", but the jar hsmbridge has 0.8.0 or earlier.";
      assertTrue(message.startsWith("hsmbridge-testcontainers has the version " + both), message);
    }
  }
}
