import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.hsmbridge.junit.AcceptFinding;
import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.junit.FailOn;
import io.hsmbridge.testing.TemporaryHsm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.security.Provider;
import java.security.Security;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Classes with application contexts; test_spring.py runs them in this order. */
final class Spring {

  record Signer(Key persistent, Key ofSession) {
    void check() throws Exception {
      App.use(persistent);
      App.use(ofSession);
      assertEquals(List.of("bean", "bean session"), App.labels());
      App.create("test");
    }
  }

  @Configuration
  static class Beans {
    @Bean
    Signer signer() {
      return new Signer(App.create("bean"), App.create("bean session", false));
    }

    @Bean
    Provider otherProvider() {
      return Security.getProvider("SUN");
    }
  }

  abstract static class Base {
    @Autowired Signer signer;

    @RepeatedTest(2)
    void theKeysOfBeansStayAndOthersGo() throws Exception {
      signer.check();
    }
  }

  @SpringBootTest(classes = Beans.class)
  @CloudHsmTest(failOn = FailOn.NEVER)
  static class Lenient extends Base {
    static Signer seen;

    @Test
    void remembersItsBean() {
      seen = signer;
    }
  }

  /** Boot 4.2 shares no context between a class with a superclass and one without. */
  @SpringBootTest(classes = Beans.class)
  @CloudHsmTest
  static class AfterLenient extends Base {
    @Test
    void sharesAContextWithoutFindings() {
      assertSame(Lenient.seen, signer);
    }
  }

  @SpringBootTest(classes = Beans.class)
  @CloudHsmTest
  static class First extends Base {
    static Signer seen;

    @Test
    void remembersItsBean() {
      seen = signer;
    }

    @Test
    void leavesBeansToSpring(@Autowired Provider bean, Provider ours) {
      assertEquals(List.of("SUN", "CloudHSM"), List.of(bean.getName(), ours.getName()));
    }

    @Nested
    class Inner {
      @RepeatedTest(2)
      void sharesTheContext() throws Exception {
        signer.check();
      }
    }

    @Nested
    @CloudHsmTest(hsms = 3)
    class InnerWithOtherCluster extends Base {}
  }

  @CloudHsmTest
  static class WithoutSpring {
    @Test
    void seesNoKeysOfBeans() throws Exception {
      assertEquals(List.of(), App.labels());
    }
  }

  @SpringBootTest(classes = Beans.class)
  @CloudHsmTest(clusterMode = "fips")
  static class OtherCluster extends Base {
    @Test
    void hasAnotherContext() {
      assertNotSame(First.seen, signer);
    }
  }

  @CloudHsmTest
  @SpringBootTest(classes = Beans.class)
  static class Cached extends Base {
    @Test
    void hasTheFirstContext() {
      assertSame(First.seen, signer);
    }
  }

  @SpringBootTest(classes = Beans.class)
  @CloudHsmTest
  @DirtiesContext(classMode = DirtiesContext.ClassMode.BEFORE_EACH_TEST_METHOD)
  static class DirtyBefore extends Base {}

  @CloudHsmTest
  @SpringBootTest(classes = Beans.class)
  @DirtiesContext(classMode = DirtiesContext.ClassMode.AFTER_EACH_TEST_METHOD)
  static class DirtyAfter extends Base {
    static Path home;

    @Test
    void remembersItsHsm(TemporaryHsm hsm) {
      home = hsm.home();
    }
  }

  @SpringBootTest(classes = Beans.class)
  @CloudHsmTest
  static class AfterDirty extends Base {
    @Test
    void theHsmHasGoneWithItsContext() {
      assertFalse(Files.exists(DirtyAfter.home));
    }
  }

  @SpringBootTest(classes = Beans.class)
  @CloudHsmTest
  static class Mistakes {
    @Test
    void hasAFinding() throws Exception {
      App.searchEachTime();
    }

    @Test
    @CloudHsmTest(clusterMode = "fips")
    void asksForAnotherCluster() {}
  }

  @Configuration
  static class RefusedBeans {
    @Bean
    String browser() throws Exception {
      App.signForTheBrowser();
      return "";
    }
  }

  @SpringBootTest(classes = RefusedBeans.class)
  @CloudHsmTest
  static class RefusedAtStart {
    @Test
    void neverRuns() {}
  }

  @Configuration
  static class SearchingBeans {
    @Bean
    String warmUp() throws Exception {
      App.searchEachTime();
      return "";
    }
  }

  @SpringBootTest(classes = SearchingBeans.class)
  abstract static class Searching {
    @Test
    void starts() {}
  }

  @CloudHsmTest(failOn = FailOn.NEVER)
  static class Never extends Searching {}

  @CloudHsmTest
  static class StrictAfterNever extends Searching {}

  @CloudHsmTest
  static class StrictAfterStrict extends Searching {}

  @CloudHsmTest
  @AcceptFinding(name = "search-for-each-operation", reason = "Only at the start")
  static class Accepting extends Searching {}

  @CloudHsmTest
  static class StrictAfterAccepting extends Searching {}

  @CloudHsmTest(failOn = FailOn.FAILS)
  static class OnlyRefusals extends Searching {}

  @CloudHsmTest
  static class StrictWithLenientTest extends Searching {
    @Test
    @Override
    @CloudHsmTest(failOn = FailOn.NEVER)
    @AcceptFinding(name = "search-for-each-operation", reason = "Only in this test")
    void starts() {}
  }

  @Configuration
  static class ClosingBeans {
    static int contexts;

    @Bean
    AutoCloseable closing() {
      String label = "context " + ++contexts;
      App.create(label);
      return () -> {
        // The report and the other context would be quicker than this, if they did not wait.
        Thread.sleep(300);
        System.err.println("CLOSING " + label + " " + App.labels());
        App.signForTheBrowser();
      };
    }
  }

  @SpringBootTest(classes = ClosingBeans.class)
  @CloudHsmTest
  static class ClosedByBoot {
    @Test
    void starts() {}
  }

  @SpringJUnitConfig(ClosingBeans.class)
  @CloudHsmTest
  static class ClosedByItsOwnHook {
    @Test
    void starts() {}
  }

  @SpringBootTest(classes = Beans.class)
  @CloudHsmTest
  abstract static class WithSetUp {
    @BeforeAll
    static void createsAKey() {
      App.create("set-up");
    }

    @RepeatedTest(2)
    void keepsItsKey() throws Exception {
      assertEquals(List.of("bean", "bean session", "set-up"), App.labels());
    }
  }

  @DirtiesContext(classMode = DirtiesContext.ClassMode.BEFORE_CLASS)
  static class DirtyClassWithSetUp extends WithSetUp {}

  @DirtiesContext(classMode = DirtiesContext.ClassMode.BEFORE_EACH_TEST_METHOD)
  static class DirtyTestsWithSetUp extends WithSetUp {}

  static class DirtyMethodWithSetUp extends WithSetUp {
    @Override
    @RepeatedTest(2)
    @DirtiesContext
    void keepsItsKey() throws Exception {
      super.keepsItsKey();
    }
  }
}
