import com.cavium.cfm2.LoginManager;
import com.cavium.cfm2.Util;
import com.cavium.key.CaviumAESKey;
import io.hsmbridge.fixture.ProviderJar;
import io.hsmbridge.testing.TemporaryHsm;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.util.ServiceLoader;

/** Takes the steps that its arguments name. For each it prints a line: "ok", or what was thrown. */
public final class Steps {

  private static final String PROVIDER = "com.cavium.provider.CaviumProvider";

  private Steps() {}

  public static void main(String[] steps) {
    for (String step : steps) {
      String outcome = "ok";
      try {
        take(step);
      } catch (Exception | Error e) {
        outcome = "";
        for (Throwable each = e; each != null; each = each.getCause()) {
          outcome += each.toString().replace('\n', ' ') + " ";
        }
      }
      System.out.println(outcome);
    }
  }

  private static void take(String step) throws Exception {
    Thread thread = Thread.currentThread();
    ClassLoader own = Steps.class.getClassLoader();
    switch (step) {
      case "check" -> ProviderJar.requireOurs();
      case "fixture" -> new TemporaryHsm().close();
      case "child" -> thread.setContextClassLoader(new URLClassLoader(urls(), own));
      case "child-first" -> thread.setContextClassLoader(new ChildFirst(urls(), own));
      case "modern" -> Application.start(false);
      case "load" -> Class.forName(PROVIDER, false, thread.getContextClassLoader());
      case "new" -> Application.start(true);
      case "reflection" -> Class.forName(PROVIDER, true, thread.getContextClassLoader()).getConstructor().newInstance();
      case "login" -> LoginManager.getInstance();
      case "util" -> Util.findKey();
      case "key" -> new CaviumAESKey();
      case "service" -> ServiceLoader.load(Provider.class).stream()
          .filter(each -> each.type().getName().equals(PROVIDER))
          .forEach(ServiceLoader.Provider::get);
      case "providers" -> Security.getProviders();
      default -> throw new IllegalArgumentException(step);
    }
  }

  /** The class path of a second class loader is the folders and jars in the property "child". */
  private static URL[] urls() throws Exception {
    String[] paths = System.getProperty("child").split(":");
    URL[] urls = new URL[paths.length];
    for (int index = 0; index < paths.length; index++) {
      urls[index] = Path.of(paths[index]).toUri().toURL();
    }
    return urls;
  }

  private static final class ChildFirst extends URLClassLoader {
    ChildFirst(URL[] urls, ClassLoader parent) {
      super(urls, parent);
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      return name.startsWith("com.cavium.") ? findClass(name) : super.loadClass(name, resolve);
    }
  }
}
