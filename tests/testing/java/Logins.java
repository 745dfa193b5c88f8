import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.AuthProvider;
import java.security.Key;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Security;
import java.security.Signature;
import javax.security.auth.callback.PasswordCallback;

/** A team's code that registers the provider, and logs in. */
public final class Logins {

  public static void main(String[] arguments) throws Exception {
    login(register(), "batch:batch-password");
    sign(generate());
  }

  public static AuthProvider register() throws Exception {
    AuthProvider provider = new CloudHsmProvider();
    Security.addProvider(provider);
    return provider;
  }

  public static void login(AuthProvider provider, String pin) throws Exception {
    provider.login(
        null,
        callbacks -> {
          for (var callback : callbacks) {
            if (callback instanceof PasswordCallback password) {
              password.setPassword(pin.toCharArray());
            }
          }
        });
  }

  public static Key generate() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", "CloudHSM");
    generator.initialize(256);
    return generator.generateKeyPair().getPrivate();
  }

  public static void sign(Key key) throws Exception {
    Signature signature = Signature.getInstance("SHA256withECDSA", "CloudHSM");
    signature.initSign((PrivateKey) key);
    signature.update(new byte[1]);
    signature.sign();
  }
}

/** Starts once for the JVM, and keeps its provider and its keys. */
final class Once {
  public static final AuthProvider PROVIDER;
  public static final Key DECLARED;
  public static final Key GENERATED;

  static {
    try {
      PROVIDER = Logins.register();
      Logins.login(PROVIDER, "batch:batch-password");
      KeyStore keys = KeyStore.getInstance("CloudHSM");
      keys.load(null, null);
      DECLARED = keys.getKey("receipts", null);
      GENERATED = Logins.generate();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }
}
