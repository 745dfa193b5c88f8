/** A main class with a field whose class can be missing. */
public class Dependent {
  private Ending library;

  public static void main(String... args) {
    System.out.println(args[0]);
  }
}

class StaticMain {
  static void main() {}
}

class InstanceMain {
  void main(String[] args) {}
}
