import com.cavium.cfm2.CFM2Exception;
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

  static class OnlyModern {
    @Test
    void modern() throws CFM2Exception {
      Application.start(false);
    }
  }
}
