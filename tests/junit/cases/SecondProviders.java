import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.junit.CloudHsmTest;
import java.security.KeyStore;
import java.security.Provider;
import javax.crypto.Mac;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Tests that create a provider while an earlier one exists. See test_second_provider.py. */
final class SecondProviders {

  /** A part of a program that has a provider of its own. */
  static final class Service {
    private final Mac mac;

    Service() throws Exception {
      Provider provider = new CloudHsmProvider();
      KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
      keys.load(null, null);
      mac = Mac.getInstance("AESCMAC", provider);
      mac.init(keys.getKey("orders", null));
    }

    void serve() {
      mac.doFinal(new byte[1]);
    }
  }

  static class AfterStart {
    static Service first;

    @BeforeAll
    static void start() throws Exception {
      first = new Service();
    }

    @AfterAll
    static void stop() {
      first.serve();
    }

    @Test
    void createsThenUses() throws Exception {
      new Service().serve();
      first.serve();
    }

    @Test
    void usesThenCreates() throws Exception {
      first.serve();
      new Service();
    }

    @Test
    void onlyCreates() throws Exception {
      new Service().serve();
    }

    @Test
    void onlyUses() {
      first.serve();
    }
  }

  @CloudHsmTest
  static class Annotated extends AfterStart {}

  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class Lazy {
    static Service first;

    @Test
    void creates() throws Exception {
      first = new Service();
    }

    @Test
    void createsThenUses() throws Exception {
      new Service();
      first.serve();
    }
  }
}
