import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.security.Key;
import java.security.Security;
import javax.security.auth.Destroyable;

/** Runs programs in one JVM: each gets one line with its output or its exception. */
final class RunFacts {
  private RunFacts() {}

  /** Takes a prefix for labels, and the names of the programs; HSM_USER and HSM_PASSWORD log in. */
  public static void main(String[] arguments) throws Exception {
    Security.addProvider(new CloudHsmProvider());
    PrintStream out = System.out;
    out.println("ready");

    for (int each = 1; each < arguments.length && !out.checkError(); each++) {
      String name = arguments[each];
      ByteArrayOutputStream printed = new ByteArrayOutputStream();
      System.setOut(new PrintStream(printed, true));
      try {
        Method program = Class.forName(name).getDeclaredMethod("main", String[].class);
        program.setAccessible(true);
        program.invoke(null, (Object) new String[] {arguments[0] + name});
      } catch (ReflectiveOperationException ended) {
        print(ended.getCause());
      }

      try {
        removeKeys(arguments[0] + name);
      } catch (Exception notRemoved) {
        print(notRemoved);
      }
      out.println(name + "\t" + printed.toString().strip().replaceAll("\\s*\n\\s*", ", "));
    }
  }

  private static void print(Throwable thrown) {
    for (Throwable each = thrown; each != null; each = each.getCause()) {
      String message = each.getMessage();
      System.out.println(each.getClass().getSimpleName() + (message == null ? "" : ": " + message));
    }
  }

  private static void removeKeys(String label) throws Exception {
    KeyStoreWithAttributes keys = KeyStoreWithAttributes.getInstance("CloudHSM");
    keys.load(null, null);
    KeyAttributesMap ours = new KeyAttributesMap();
    ours.put(KeyAttribute.LABEL, label);
    for (Key left : keys.getKeys(ours)) {
      ((Destroyable) left).destroy();
    }
  }
}
