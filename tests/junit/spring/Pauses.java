import static org.junit.jupiter.api.Assertions.assertEquals;

import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.junit.ExpectFinding;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.nio.file.Path;
import java.security.Key;
import java.security.Security;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.context.event.ContextStoppedEvent;
import org.springframework.context.event.EventListener;

/** Cached contexts whose beans use their key whenever Spring stops, starts or closes them. */
final class Pauses {

  @Configuration
  static class Worker implements SmartLifecycle, DisposableBean {
    final Path home = currentHome();
    private final Key key;
    private boolean isRunning;

    Worker() throws Exception {
      if (Security.getProvider("CloudHSM") == null) {
        Program.start();
      }
      key = App.create("worker", false);
    }

    private static Path currentHome() {
      return ((TemporaryHsm) TestHsm.current()).home();
    }

    void work(String occasion) {
      try {
        assertEquals(home, currentHome());
        App.use(key);
        System.err.println("WORKED " + occasion);
      } catch (Exception | AssertionError e) {
        System.err.println("FAILED " + occasion + ": " + e);
      }
    }

    @Override
    public void start() {
      work("start");
      isRunning = true;
    }

    @Override
    public void stop() {
      work("stop");
      isRunning = false;
    }

    @Override
    public boolean isRunning() {
      return isRunning;
    }

    @EventListener({ContextStoppedEvent.class, ContextStartedEvent.class})
    void listen() {
      work("event");
    }

    @Override
    public void destroy() {
      work("end");
    }
  }

  @Configuration
  static class EarlyWorker extends Worker {
    EarlyWorker() throws Exception {}

    @Override
    public int getPhase() {
      return Integer.MIN_VALUE;
    }
  }

  @Configuration
  static class FaultyWorker extends Worker {
    FaultyWorker() throws Exception {}

    @Override
    public void stop() {
      super.stop();
      Program.swallowRefusal();
    }
  }

  abstract static class Base {
    @Autowired Worker worker;
    @Autowired Map<String, SmartLifecycle> beans;

    @Test
    void hasTheHsmOfItsBeanAndNoBeanOfOurs(TemporaryHsm hsm) {
      assertEquals(hsm.home(), worker.home);
      assertEquals(List.of(), beans.keySet().stream().filter(name -> name.startsWith("hsmbridge")).toList());
    }
  }

  @SpringBootTest(classes = Worker.class)
  @CloudHsmTest
  static class First extends Base {}

  @CloudHsmTest(clusterMode = "fips")
  @SpringBootTest(classes = EarlyWorker.class)
  static class Fips extends Base {}

  static class LikeFirst extends First {}

  @SpringBootTest(classes = EarlyWorker.class)
  @CloudHsmTest(clusterMode = "fips")
  static class LikeFips extends Base {}

  @SpringBootTest(classes = FaultyWorker.class)
  @CloudHsmTest
  static class Faulty extends Base {}

  @ExpectFinding(name = "ecdsa-p1363", reason = "The worker probes for it")
  static class Declaring extends Faulty {}
}
