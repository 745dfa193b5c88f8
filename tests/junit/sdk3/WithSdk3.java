import com.cavium.provider.CaviumProvider;
import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.testing.TemporaryHsm;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.junit.jupiter.api.Test;

/** Tests that create the provider of client SDK 3 as early as they can. */
class WithSdk3 {

  static void connect() {
    try {
      new CaviumProvider();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static class Plain {
    static {
      connect();
    }

    @Test
    void runs() {}
  }

  @CloudHsmTest
  static class Annotated extends Plain {}

  static class AnnotatedMethod {
    @Test
    @CloudHsmTest
    void runs() {
      connect();
    }
  }

  static class Temporary {
    @Test
    void runs() {
      new TemporaryHsm().close();
      connect();
    }
  }

  static class WithoutContextLoader {
    @Test
    void runs() {
      Thread.currentThread().setContextClassLoader(null);
      new Temporary().runs();
    }
  }
}
