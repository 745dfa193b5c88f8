package io.hsmbridge.locate;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Logger;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.spec.SecretKeySpec;

/**
 * Starts and stops an application that has the jar in its own class loader, as Tomcat does.
 *
 * <p>The arguments are the jar, the folder of the classes, and who keeps what: the "application" its provider in a
 * static field, or the "server" the stopped class loaders.
 */
public final class Redeploy {

  private static final List<ClassLoader> KEPT = new ArrayList<>();

  public static void main(String[] arguments) throws Exception {
    Logger shared = Logger.getLogger("io.hsmbridge");
    List<Reference<ClassLoader>> loaders = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      loaders.add(deploy(arguments));
    }
    System.out.println("log handlers: " + shared.getHandlers().length);
    List.of(shared.getHandlers()).forEach(shared::removeHandler);

    for (int i = 0; i < 10; i++) {
      System.gc();
      Thread.sleep(100);
    }
    System.out.println("class loaders: " + loaders.stream().filter(loader -> !loader.refersTo(null)).count());
    boolean cleans = Thread.getAllStackTraces().keySet().stream().anyMatch(each -> each.getName().matches("Cleaner.*"));
    System.out.println("threads: " + cleans);
    System.in.read();
  }

  private static Reference<ClassLoader> deploy(String[] arguments) throws Exception {
    Stoppable loader = new Stoppable(Path.of(arguments[0]).toUri().toURL(), Path.of(arguments[1]).toUri().toURL());
    Thread.currentThread().setContextClassLoader(loader);
    Class<?> application = loader.loadClass(Redeploy.class.getName() + "$Application");
    application.getMethod("startAndStop", boolean.class).invoke(null, arguments[2].equals("application"));
    Thread.currentThread().setContextClassLoader(null);

    loader.stopped = true;
    loader.close();
    if (arguments[2].equals("server")) {
      KEPT.add(loader);
    }
    return new WeakReference<>(loader);
  }

  /** Loads nothing once it is stopped. */
  private static final class Stoppable extends URLClassLoader {
    private volatile boolean stopped;

    Stoppable(URL... places) {
      super(places, ClassLoader.getPlatformClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (stopped) {
        System.out.println("stopped already: " + name);
        throw new ClassNotFoundException(name);
      }
      return super.loadClass(name, resolve);
    }
  }

  /** Generates a key, and leaves a cipher with a software key behind. */
  public static final class Application {
    static Provider provider;
    static Cipher cipher;

    public static void startAndStop(boolean keeps) throws Exception {
      provider = new CloudHsmProvider();
      Security.addProvider(provider);
      KeyGenerator.getInstance("AES", "CloudHSM").generateKey();
      cipher = Cipher.getInstance("AES/GCM/NoPadding", provider);
      cipher.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(new byte[32], "AES"));

      Security.removeProvider("CloudHSM");
      if (!keeps) {
        provider = null;
        cipher = null;
      }
    }
  }
}
