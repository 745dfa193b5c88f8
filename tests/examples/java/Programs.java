import java.lang.reflect.InvocationTargetException;
import java.util.Arrays;

/** Runs programs, each given as its name and arguments. Prints a heading, then the program's output or exception. */
public final class Programs {
  private Programs() {}

  public static void main(String[] programs) throws Exception {
    for (String program : programs) {
      System.out.println("== " + program);
      String[] words = program.split(" ");
      Object arguments = Arrays.copyOfRange(words, 1, words.length);
      try {
        Class.forName(words[0]).getMethod("main", String[].class).invoke(null, arguments);
      } catch (InvocationTargetException e) {
        System.out.println(e.getCause());
      }
    }
  }
}
