import java.lang.reflect.Method;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.NamedParameterSpec;
import java.util.List;

/** Prints the parameters of keys: as {@code AsymmetricKey} of JDK 22 has them, and before that as their classes do. */
public final class KeyParameters {

  private KeyParameters() {}

  public static void main(String[] args) throws Exception {
    for (String algorithm : args) {
      KeyPair pair = KeyPairGenerator.getInstance(algorithm, "CloudHSM").generateKeyPair();
      for (Key key : List.of(pair.getPublic(), pair.getPrivate())) {
        Class<?> type = Runtime.version().feature() < 22 ? key.getClass() : Class.forName("java.security.AsymmetricKey");
        Method getter = type.getMethod("getParams");
        Object found = getter.invoke(key);
        System.out.println((found instanceof NamedParameterSpec named ? named.getName() : "" + found).split(" ")[0]);
      }
    }
  }
}
