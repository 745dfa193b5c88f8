package io.hsmbridge.launcher;

import io.hsmbridge.caller.JdkTools;
import io.hsmbridge.engine.RefusalTexts;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

/**
 * Prints advice after the output of keytool or jarsigner, which end the JVM after an error. Their
 * messages may be in any language.
 */
public final class ToolAdvice {

  /** When an advice is printed. */
  public enum When {
    ALWAYS,
    ON_FAILURE,
    JARSIGNER_LACKS_ALIAS,
    JARSIGNER_CANNOT_CONNECT
  }

  private record Advice(BooleanSupplier applies, String text) {}

  private final List<Advice> all = new CopyOnWriteArrayList<>();
  private JarsignerOutput output;
  private volatile boolean hasSucceeded;

  public ToolAdvice() {
    Runtime.getRuntime().addShutdownHook(new Thread(this::print, "advice"));
  }

  public void add(When when, String text) {
    BooleanSupplier applies =
        switch (when) {
          case ALWAYS -> () -> true;
          case ON_FAILURE -> () -> !hasSucceeded;
          case JARSIGNER_LACKS_ALIAS -> watchOutput()::hasRefusedAlias;
          case JARSIGNER_CANNOT_CONNECT -> watchOutput()::hasNetworkError;
        };
    all.add(new Advice(applies, text));
  }

  public void clear() {
    all.clear();
  }

  /** Withdraws an advice. */
  public void remove(String text) {
    all.removeIf(advice -> advice.text().equals(text));
  }

  /** Any end of the JVM before this call is a failure, also one by a signal. */
  public void noteSuccess() {
    hasSucceeded = true;
  }

  private JarsignerOutput watchOutput() {
    if (output == null) {
      output = new JarsignerOutput(System.out);
      System.setOut(output);
    }
    return output;
  }

  private void print() {
    for (Advice advice : all) {
      if (advice.applies().getAsBoolean()) {
        System.err.println("hsmbridge: " + advice.text());
      }
    }
  }

  /**
   * Notices the error while it is printed: at the exit of JDK 25's jarsigner, the stack does not
   * show its cause.
   */
  private static final class JarsignerOutput extends PrintStream {
    private final PrintStream original;
    private volatile boolean hasRefusedAlias;
    private volatile boolean hasNetworkError;

    JarsignerOutput(PrintStream original) {
      super(original, true);
      this.original = original;
    }

    boolean hasRefusedAlias() {
      return hasRefusedAlias;
    }

    boolean hasNetworkError() {
      return hasNetworkError;
    }

    @Override
    public void print(String text) {
      hasRefusedAlias |= JdkTools.isRefusingAlias();
      hasNetworkError |= RefusalTexts.isNetworkErrorOfJarsigner(String.valueOf(text));
      original.print(text); // in the terminal's charset
    }
  }
}
