import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.Key;
import java.security.KeyFactory;
import java.security.Security;
import java.security.spec.X509EncodedKeySpec;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.PasswordCallback;

/** The team's own class, as it runs in production: it creates keys, and wraps them for a partner. */
public final class DataKeys {
  private final CloudHsmProvider provider = new CloudHsmProvider();

  public DataKeys(String user, String password) throws Exception {
    Security.addProvider(provider);
    provider.login(null, callbacks -> {
      for (Callback callback : callbacks) {
        if (callback instanceof PasswordCallback) {
          ((PasswordCallback) callback).setPassword((user + ":" + password).toCharArray());
        }
      }
    });
  }

  public Key create(String label, boolean extractable) throws Exception {
    KeyAttributesMap attributes = new KeyAttributesMap();
    attributes.put(KeyAttribute.LABEL, label);
    attributes.put(KeyAttribute.SIZE, 256);
    attributes.put(KeyAttribute.TOKEN, true);
    attributes.put(KeyAttribute.EXTRACTABLE, extractable);

    KeyGenerator generator = KeyGenerator.getInstance("AES", provider);
    generator.init(attributes);
    return generator.generateKey();
  }

  public byte[] wrap(Key key, byte[] partnerKey) throws Exception {
    Key partner = KeyFactory.getInstance("RSA", provider).generatePublic(new X509EncodedKeySpec(partnerKey));
    Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPWithSHA-256ANDMGF1Padding", provider);
    cipher.init(Cipher.WRAP_MODE, partner);
    return cipher.wrap(key);
  }

  public byte[] mac(Key key, byte[] message) throws Exception {
    Mac mac = Mac.getInstance("AESCMAC", provider);
    mac.init(key);
    return mac.doFinal(message);
  }
}
