/** Prints the number of keys, and again when its input has ended. */
public class CountKeys {
  public static void main(String[] arguments) throws Exception {
    var store = java.security.KeyStore.getInstance("CloudHSM");
    store.load(null, null);
    System.out.println(store.size());
    System.in.read();
    System.out.println(store.size());
  }
}
