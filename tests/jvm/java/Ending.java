import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Security;
import java.security.Signature;
import java.util.concurrent.locks.LockSupport;

/** Runs the actions that its arguments name; the last one decides how it ends. */
public class Ending {
  public static void main(String[] args) throws Exception {
    for (String arg : args) {
      act(arg);
    }
  }

  private static void act(String name) throws Exception {
    Thread main = Thread.currentThread();
    switch (name) {
      case "exit" -> System.exit(7);
      case "late-failure" -> {
        new Thread(Ending::late).start();
        throw new IllegalStateException("boom");
      }
      case "thread-throws" -> new Thread(() -> Integer.parseInt("in a thread"), "worker").start();
      case "handler" -> {
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> System.err.println(thread.getName() + " met " + e));
        throw new Exception("handled");
      }
      case "hook" -> Runtime.getRuntime().addShutdownHook(new Thread(() -> System.out.println("hook")));
      case "wait" -> {
        System.out.println("ready");
        Thread.sleep(600_000);
      }
      case "storm" -> storm();
      case "input" -> System.out.println(System.in.read());
      case "deep" -> System.out.println(deep(0) > 1000);
      case "open" -> System.out.println(Object.class.getModule().isOpen("java.lang", Ending.class.getModule()));
      case "place" -> System.out.println(Ending.class.getProtectionDomain().getCodeSource().getLocation()
          + "\n" + Ending.class.getClassLoader().getName());
      case "provider" -> System.out.println(Security.getProvider("CloudHSM").getName());
      case "self" -> {
        System.out.println(System.getProperty("greeting") + " " + Runtime.getRuntime().maxMemory());
        System.out.println(System.getProperty("sun.java.command") + " " + Ending.class.desiredAssertionStatus());
        System.out.println(main.getName() + " " + main.getThreadGroup().getName() + " " + main.isDaemon());
      }
      default -> System.out.println("argument " + name);
    }
  }

  private static void late() {
    LockSupport.parkNanos(300_000_000);
    System.out.println("late, interrupted: " + Thread.interrupted());
  }

  private static int deep(int depth) {
    try {
      return deep(depth + 1);
    } catch (StackOverflowError e) {
      return depth;
    }
  }

  private static void storm() throws Exception {
    PrivateKey key = KeyPairGenerator.getInstance("EC", "CloudHSM").generateKeyPair().getPrivate();
    for (int i = 0; i < 8; i++) {
      new Thread(() -> sign(key)).start();
    }
    System.out.println("ready");
  }

  private static void sign(PrivateKey key) {
    try {
      Signature signature = Signature.getInstance("SHA256withECDSA");
      signature.initSign(key);
      while (true) {
        signature.update((byte) 1);
        signature.sign();
      }
    } catch (Exception e) {
      e.printStackTrace();
    }
  }
}
