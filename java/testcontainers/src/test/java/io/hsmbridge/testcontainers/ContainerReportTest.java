package io.hsmbridge.testcontainers;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.testcontainers.containers.wait.strategy.AbstractWaitStrategy;

/** Findings fail the tests when the container stops. */
class ContainerReportTest {

  private static final String FINDING = "{\"row\": \"hkdf\", \"verdict\": \"may-fail\"}";
  private static final String NOTE = "{\"row\": \"clock\", \"verdict\": \"passes\"}";

  private final StandInDocker docker = StandInDocker.INSTANCE;
  private final HsmBridgeContainer hsm = new HsmBridgeContainer(StandInDocker.HSM_IMAGE);

  @BeforeEach
  void startHsm() {
    hsm.waitingFor(
        new AbstractWaitStrategy() {
          @Override
          protected void waitUntilReady() {}
        });
    hsm.withFindings("--expect=key-usage=A negative test").start();
  }

  @AfterEach
  void stopHsm() {
    docker.failCheckWith("");
    hsm.stop();
  }

  @Test
  void stopRemovesTheContainerAndThenFailsOnce() {
    docker.failCheckWith(FINDING);

    assertTrue(assertThrows(AssertionError.class, hsm::stop).getMessage().contains("hkdf"));
    assertNull(hsm.getContainerId());
    assertTrue(docker.lastCheck().contains("--expect=key-usage=A negative test"));
    assertDoesNotThrow(hsm::stop);
  }

  @Test
  void stopDoesNotRepeatWhatWasThrown() {
    docker.failCheckWith(FINDING);
    assertThrows(AssertionError.class, hsm::assertNoFindings);
    assertThrows(AssertionError.class, hsm::assertNoFindings);
    docker.failCheckWith(FINDING + NOTE);

    assertDoesNotThrow(hsm::stop);
  }

  @Test
  void stopFailsForALaterFinding() {
    docker.failCheckWith(FINDING);
    assertThrows(AssertionError.class, hsm::assertNoFindings);
    docker.failCheckWith(FINDING + FINDING.replace("hkdf", "ecdsa-p1363"));

    assertThrows(AssertionError.class, hsm::stop);
  }

  @Test
  void containerWhoseKeysNobodyHasUsedPasses() {
    docker.failCheckWith("{\"verdict\": \"empty\"}");

    assertDoesNotThrow(hsm::stop);
  }
}
