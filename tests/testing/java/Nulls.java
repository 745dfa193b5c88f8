/** Causes SIGSEGV, which the JVM turns into an exception. */
public final class Nulls {

  /** Even the interpreter leaves this check to the processor. */
  public static boolean notices(int[] missing) {
    try {
      return missing.length < 0;
    } catch (NullPointerException e) {
      return true;
    }
  }
}
