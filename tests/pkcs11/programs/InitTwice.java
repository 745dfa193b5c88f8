import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;

/** Initializes a signature of SunPKCS11 twice. The arguments are its configuration and the PIN. */
public class InitTwice {
  public static void main(String[] args) throws Exception {
    Provider provider = Security.getProvider("SunPKCS11").configure(args[0]);
    KeyStore.getInstance("PKCS11", provider).load(null, args[1].toCharArray());
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA", provider);
    generator.initialize(2048);
    PrivateKey key = generator.generateKeyPair().getPrivate();

    Signature signature = Signature.getInstance("SHA256withRSA", provider);
    signature.initSign(key);
    signature.initSign(key);
    signature.update(new byte[1]);
    signature.sign();
  }
}
