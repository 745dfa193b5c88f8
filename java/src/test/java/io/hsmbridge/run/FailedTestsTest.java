package io.hsmbridge.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class FailedTestsTest {

  private final AssertionError finding = FailedTests.newError("The finding.", null);

  @Test
  void testKeepsItsFindingWhileItsClassIsTheSame() {
    FailedTests.add("kept", String.class, finding);

    FailedTests.forgetIfReloaded("kept", () -> String.class);

    assertTrue(FailedTests.errorOf("kept").orElseThrow().getMessage().startsWith("The finding."));
  }

  @Test
  void testOfAnotherClassObjectStartsAnew() {
    FailedTests.add("reloaded", String.class, finding);

    FailedTests.forgetIfReloaded("reloaded", () -> Integer.class);

    assertEquals(Optional.empty(), FailedTests.errorOf("reloaded"));
  }

  @Test
  void findingIsFoundBelowCausesThatFormACircle() {
    Exception outer = new Exception();
    Exception inner = new Exception(outer);
    outer.initCause(inner);
    assertEquals(Optional.empty(), FailedTests.findingIn(outer));

    inner.addSuppressed(finding);

    assertEquals(Optional.of(finding), FailedTests.findingIn(outer));
  }
}
