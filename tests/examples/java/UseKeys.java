import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.math.BigInteger;
import java.security.KeyStore;
import javax.crypto.Cipher;

/** Finds AES keys by their labels, and encrypts a block of zeros with each. */
public final class UseKeys {
  private UseKeys() {}

  public static void main(String[] labels) throws Exception {
    CloudHsmProvider provider = new CloudHsmProvider();
    KeyStore keys = KeyStore.getInstance("CloudHSM", provider);
    keys.load(null, null);
    for (String label : labels) {
      Cipher cipher = Cipher.getInstance("AES/ECB/NoPadding", provider);
      cipher.init(Cipher.ENCRYPT_MODE, keys.getKey(label, null));
      System.out.println(label + " " + new BigInteger(1, cipher.doFinal(new byte[16])).toString(16));
    }
  }
}
