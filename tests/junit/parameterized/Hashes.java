import static org.junit.jupiter.api.Assertions.assertEquals;

import io.hsmbridge.junit.CloudHsmTest;
import java.security.Provider;
import java.security.Security;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Parameterized classes, which JUnit has since 5.13. */
@CloudHsmTest
@ParameterizedClass
@MethodSource("providers")
record Hashes(Provider ofSource) {

  static List<Provider> providers() {
    return List.of(Security.getProvider("SUN"));
  }

  @Test
  void hasBothProviders(Provider ours) {
    assertEquals("SUN CloudHSM", ofSource.getName() + " " + ours.getName());
  }

  @ParameterizedClass
  @MethodSource("Hashes#providers")
  record OnMethods(Provider ofSource) {

    @Test
    @CloudHsmTest
    void hasBothProviders(Provider ours) {
      assertEquals("SUN CloudHSM", ofSource.getName() + " " + ours.getName());
    }
  }
}
