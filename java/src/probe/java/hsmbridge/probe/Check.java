package hsmbridge.probe;

/** A conformance check, which {@link Fact} describes. */
public interface Check {

  /**
   * Runs the control, and returns the trial.
   *
   * <p>The control prepares all that the trial needs, and makes the nearest call that must work. So
   * an exception from the trial has only one explanation, and one from here settles nothing.
   */
  Trial control(Hsm hsm) throws Exception;
}
