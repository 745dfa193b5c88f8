import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.hsmbridge.junit.CloudHsmTest;
import io.hsmbridge.junit.FailOn;
import io.hsmbridge.testing.TemporaryHsm;
import io.hsmbridge.testing.TestHsm;
import java.nio.file.Path;
import java.security.Key;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactories;
import org.springframework.test.context.ContextCustomizerFactory;

/** Applications whose beans register a provider and log in; test_spring.py runs them with hsmbridge.properties. */
final class SpringApplications {

  record Signer(Key key, Path home) {}

  @Configuration
  static class Beans {
    private static int starts;

    @Bean
    Signer signer() throws Exception {
      Program.start();
      starts++;
      return new Signer(App.create("bean " + starts, false), ((TemporaryHsm) TestHsm.current()).home());
    }
  }

  abstract static class Base {
    @Autowired Signer signer;

    @RepeatedTest(2)
    void hasTheHsmOfItsBeans(TemporaryHsm hsm) throws Exception {
      App.use(signer.key());
      assertEquals(signer.home(), hsm.home());
    }
  }

  @CloudHsmTest
  @SpringBootTest(classes = Beans.class)
  static class First extends Base {
    static Signer seen;

    @RepeatedTest(2)
    void hasARollback() throws Exception {
      seen = signer;
      assertFalse(App.labels().contains("test"));
      App.create("test");
    }
  }

  @SpringBootTest(classes = Beans.class, properties = "another=context")
  @DirtiesContext(classMode = DirtiesContext.ClassMode.BEFORE_EACH_TEST_METHOD)
  static class OtherContext extends Base {}

  @SpringBootTest(classes = Beans.class)
  @CloudHsmTest(hsms = 3)
  static class OtherCluster extends Base {
    @Test
    void hasAnotherHsm() {
      assertNotEquals(First.seen.home(), signer.home());
    }
  }

  @SpringBootTest(classes = Beans.class)
  static class WithoutAnnotation extends Base {
    @Test
    void sharesTheContext() {
      assertSame(First.seen, signer);
    }
  }

  @SpringBootTest(classes = Beans.class)
  @CloudHsmTest
  static class InTheOtherOrder extends Base {}

  @Configuration
  static class HidingBeans {
    @Bean
    AutoCloseable hiding() throws Exception {
      Program.start();
      App.searchEachTime();
      return () -> {
        // The report would be quicker than this, if it did not wait.
        Thread.sleep(300);
        Program.swallowRefusal();
      };
    }
  }

  @SpringBootTest(classes = HidingBeans.class)
  @CloudHsmTest(failOn = FailOn.NEVER)
  static class Lenient {
    @Test
    void starts() {}
  }

  static class Lambdas implements ContextCustomizerFactory {
    @Override
    public ContextCustomizer createContextCustomizer(Class<?> type, List<ContextConfigurationAttributes> unused) {
      return (context, configuration) -> context.setId(type.getName());
    }
  }

  @SpringBootTest(classes = Beans.class)
  @CloudHsmTest(hsms = 3)
  @ContextCustomizerFactories(Lambdas.class)
  static class WithoutEquals extends Base {}
}
