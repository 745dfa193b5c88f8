import org.junit.Before;
import org.junit.Test;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.IncludeEngines;
import org.junit.platform.suite.api.SelectClasspathResource;
import org.junit.platform.suite.api.Suite;
import org.junit.runner.RunWith;
import org.junit.runners.JUnit4;

/** Tests of other engines than Jupiter. Each has one test with a finding, and one without. */
public final class Engines {

  public static class Vintage {
    @Before
    public void start() throws Exception {
      Program.start();
    }

    @Test
    public void isInnocent() throws Exception {
      App.use(App.create("key", false));
    }

    @Test
    public void swallowsTheRefusal() {
      Program.swallowRefusal();
    }
  }

  public static class Flaky {
    @Test
    public void failsForAnotherReason() throws Exception {
      Program.start();
      Program.swallowRefusal();
      throw new AssertionError("A build may repeat this test, and it may then pass");
    }
  }

  @RunWith(JUnit4.class)
  public static class Migrated {
    @org.junit.jupiter.api.Test
    void passes() {}
  }

  @Suite
  @IncludeEngines("cucumber")
  @SelectClasspathResource("orders.feature")
  @ConfigurationParameter(key = "cucumber.glue", value = "steps")
  public static class Cucumber {}
}
