package io.hsmbridge.launcher;

import java.util.Arrays;

/** Adds advice to the error messages of keytool and jarsigner, which may be in any language. */
public final class ToolAdvice {

  private ToolAdvice() {}

  /** Prints advice when jarsigner exits because the alias has no certificate, or keytool exits with any error. */
  public static void advise(String advice) {
    Thread main = Thread.currentThread();
    Runnable hook = () -> {
      if (Arrays.stream(main.getStackTrace()).anyMatch(ToolAdvice::isFailure)) {
        System.err.println(advice);
      }
    };
    Runtime.getRuntime().addShutdownHook(new Thread(hook, "advice"));
  }

  private static boolean isFailure(StackTraceElement frame) {
    return frame.getClassName().endsWith(".keytool.Main")
        || frame.getClassName().endsWith(".jarsigner.Main") && frame.getMethodName().equals("getAliasInfo");
  }
}
