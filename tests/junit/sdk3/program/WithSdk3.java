import io.hsmbridge.junit.CloudHsmTest;
import org.junit.jupiter.api.Test;

/** Tests of an application that has the jar of client SDK 3. */
class WithSdk3 {

  static class Plain {
    @Test
    void modern() {
      Application.start(false);
    }

    @Test
    void legacy() {
      Application.start(true);
    }
  }

  @CloudHsmTest
  static class Annotated extends Plain {}
}
