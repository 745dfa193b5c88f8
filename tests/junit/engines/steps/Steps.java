package steps;

import io.cucumber.java.en.When;

/** The steps of orders.feature. A class in a package reaches one without only by reflection. */
public class Steps {

  @When("the program calls {word}")
  public void call(String method) throws Exception {
    Class.forName("Program").getMethod(method).invoke(null);
  }
}
