package io.hsmbridge.run;

import io.hsmbridge.context.JvmWide;
import io.hsmbridge.context.TestProperties;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The HSM that the {@link TestProperties} describes. Its first use creates it, and it ends with the
 * JVM.
 */
public final class RunHsm {

  private static final AtomicReference<Map<String, String>> ANSWER =
      JvmWide.value("run's HSM", AtomicReference::new);

  /** A program may catch the exception of its provider, and its test must fail all the same. */
  private static final AtomicReference<String> UNREPORTED_ERROR =
      JvmWide.value("run's error", AtomicReference::new);

  private static final AtomicBoolean HAS_FAILED =
      JvmWide.value("run's failure", AtomicBoolean::new);

  private RunHsm() {}

  /**
   * Returns the HSM. The file must exist.
   *
   * @throws IllegalStateException if the file has a mistake, or the HSM cannot be created
   */
  public static CreatedHsm get() {
    synchronized (ANSWER) {
      if (ANSWER.get() == null) {
        ANSWER.set(create(TestProperties.find().orElseThrow()).answer());
      }
      return new CreatedHsm(ANSWER.get());
    }
  }

  private static CreatedHsm create(TestProperties file) {
    try {
      CreatedHsm hsm = CreatedHsm.of(file.shape());
      declare(hsm, file);
      return hsm;
    } catch (IOException | IllegalStateException e) {
      String message = "Cannot create the HSM of " + file + ": " + e.getMessage();
      HAS_FAILED.set(true);
      UNREPORTED_ERROR.set(message);
      throw new IllegalStateException(message);
    }
  }

  private static void declare(CreatedHsm hsm, TestProperties file) throws IOException {
    try {
      hsm.control().accept(file.accepted());
      hsm.control().expect(file.expected());
    } catch (IllegalStateException e) {
      HsmCommand.send(hsm.name());
      throw e;
    }
  }

  /** Returns why the HSM could not be created since the last call, if anybody has tried. */
  static Optional<String> takeError() {
    return Optional.ofNullable(UNREPORTED_ERROR.getAndSet(null));
  }

  /**
   * Returns whether a check needs the HSM: tests have used some HSM, and this one has not failed.
   */
  static boolean isWanted() {
    return ANSWER.get() != null || HsmCommand.isInUse() && !HAS_FAILED.get();
  }
}
