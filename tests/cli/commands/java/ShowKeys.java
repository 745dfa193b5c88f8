import java.security.KeyStore;

/** Prints the number of keys, if there is a login, and one environment variable. */
public final class ShowKeys {

  private ShowKeys() {}

  public static void main(String[] args) throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    String count = "No";
    if (args.length == 1) {
      keys.load(null, null);
      count = String.valueOf(keys.size());
    }
    System.out.println(count + " keys, in the environment: " + System.getenv(args[0]));
  }
}
