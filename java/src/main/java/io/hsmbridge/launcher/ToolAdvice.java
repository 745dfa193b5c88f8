package io.hsmbridge.launcher;

import io.hsmbridge.caller.JdkTools;
import java.io.PrintStream;
import java.util.function.BooleanSupplier;

/** Adds advice to the error messages of keytool and jarsigner, which may be in any language. */
public final class ToolAdvice {

  private ToolAdvice() {}

  /** Prints advice when keytool, which will run in this thread, exits with any error. */
  public static void adviseKeytool(String advice) {
    Thread main = Thread.currentThread();
    printAtExit(advice, () -> JdkTools.isInKeytool(main));
  }

  /** Prints advice when jarsigner exits because the alias has no certificate. */
  public static void adviseJarsigner(String advice) {
    JarsignerOutput output = new JarsignerOutput(System.out);
    System.setOut(output);
    printAtExit(advice, () -> output.hasRefusedAlias);
  }

  private static void printAtExit(String advice, BooleanSupplier hasFailed) {
    Runnable hook =
        () -> {
          if (hasFailed.getAsBoolean()) {
            System.err.println("hsmbridge: " + advice);
          }
        };
    Runtime.getRuntime().addShutdownHook(new Thread(hook, "advice"));
  }

  /**
   * Notices the error while it is printed: at the exit of JDK 25's jarsigner, the stack does not
   * show its cause.
   */
  private static final class JarsignerOutput extends PrintStream {
    private final PrintStream original;
    private volatile boolean hasRefusedAlias;

    JarsignerOutput(PrintStream original) {
      super(original, true);
      this.original = original;
    }

    @Override
    public void print(String text) {
      hasRefusedAlias |= JdkTools.isRefusingAlias();
      original.print(text); // in the terminal's charset
    }
  }
}
