import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import io.hsmbridge.testing.TestHsm;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.function.Executable;

/** Causes failures, and describes them. */
final class Failures {
  private Failures() {}

  /** Returns the class and message of a call's exception, and those of each cause. */
  static List<String> of(Class<? extends Exception> expected, Executable call) {
    List<String> chain = new ArrayList<>();
    for (Throwable each = assertThrows(expected, call); each != null; each = each.getCause()) {
      chain.add(each.getClass().getName() + ": " + each.getMessage());
    }
    return chain;
  }

  /** Fails unless a call throws while these operations fail, with the HSM's error as a cause. */
  static void assertShowsOutage(String operation, Executable call) {
    Executable check =
        () -> {
          List<String> causes = of(Exception.class, call);
          String ofHsm = ProviderException.class.getName() + ":";
          assertTrue(causes.stream().anyMatch(each -> each.startsWith(ofHsm)), causes::toString);
        };
    assertDoesNotThrow(() -> during(List.of("--fail", operation), check));
  }

  /** Runs a call while the HSM has a fault. */
  static void during(List<String> fault, Executable call) throws Throwable {
    TestHsm.current().fault(fault.toArray(String[]::new));
    try {
      call.execute();
    } finally {
      TestHsm.current().fault("--clear");
    }
  }
}
