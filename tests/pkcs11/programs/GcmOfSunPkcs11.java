import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.Provider;
import java.security.ProviderException;
import java.security.Security;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;

/**
 * Encrypts with AES-GCM, decrypts with SunPKCS11, and prints the text or the step that has failed.
 * The arguments are SunPKCS11's configuration, the PIN, and the way to encrypt.
 */
public class GcmOfSunPkcs11 {
  private static final String GCM = "AES/GCM/NoPadding";

  public static void main(String[] args) throws Exception {
    Provider sun = Security.getProvider("SunPKCS11").configure(args[0]);
    KeyStore keys = KeyStore.getInstance("PKCS11", sun);
    keys.load(null, args[1].toCharArray());
    Key key = keys.getKey("orders", null);

    Cipher cipher = Cipher.getInstance(GCM, sun);
    Key encrypting = key;
    if (args[2].endsWith("after a cancel")) {
      cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, new byte[12]));
      cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(128, new byte[12]));
    }
    if (args[2].startsWith("jce")) {
      Provider jce = new CloudHsmProvider();
      KeyStore ofJce = KeyStore.getInstance("CloudHSM", jce);
      ofJce.load(null, null);
      cipher = Cipher.getInstance(GCM, jce);
      encrypting = ofJce.getKey("orders", null);
    }
    byte[] iv = args[2].startsWith("zeros") ? new byte[12] : "twelve bytes".getBytes();

    String step = "init";
    try {
      cipher.init(Cipher.ENCRYPT_MODE, encrypting, new GCMParameterSpec(128, iv));
      boolean hasOnlyAad = args[2].endsWith("only AAD");
      byte[] aad = (hasOnlyAad ? "an order" : "").getBytes();
      cipher.updateAAD(aad);
      byte[] sealed = cipher.doFinal((hasOnlyAad ? "" : "an order").getBytes());

      step = "decryption";
      Cipher reader = Cipher.getInstance(GCM, sun);
      reader.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(128, cipher.getIV()));
      reader.updateAAD(aad);
      System.out.println(new String(reader.doFinal(sealed)));
    } catch (GeneralSecurityException | ProviderException e) {
      System.out.println(step + " has failed");
    }
  }
}
