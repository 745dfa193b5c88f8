import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Signs until it is killed. For each key, the arguments are label, algorithm, and bytes to keep on the heap. */
public class HoldKey {
  private static final List<byte[]> KNOWN = new ArrayList<>();

  public static void main(String[] args) throws Exception {
    KeyStore store = KeyStore.getInstance("CloudHSM");
    store.load(null, null);

    List<PrivateKey> keys = new ArrayList<>();
    List<Signature> signatures = new ArrayList<>();
    for (int i = 0; i < args.length; i += 3) {
      keys.add((PrivateKey) store.getKey(args[i], null));
      signatures.add(Signature.getInstance(args[i + 1]));
      signatures.get(i / 3).initSign(keys.get(i / 3));
      KNOWN.add(Base64.getDecoder().decode(args[i + 2]));
    }

    for (long count = 0; ; count++) {
      for (Signature signature : signatures) {
        signature.update((byte) 1);
        signature.sign();
      }
      if (count == 50) {
        System.out.println("signing with " + keys);
      }
      Thread.sleep(1);
    }
  }
}
