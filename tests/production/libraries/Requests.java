import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.encryptionsdk.jce.JceMasterKey;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Security;
import java.util.Arrays;
import java.util.concurrent.Callable;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import org.bouncycastle.cms.jcajce.JceKeyTransEnvelopedRecipient;

/** Encrypts and decrypts 60 times, in the way that its argument names. */
public final class Requests {
  private static final String HSM = "CloudHSM";
  private static final String OAEP = "RSA/ECB/OAEPWithSHA-256AndMGF1Padding";
  private static final byte[] CONTENT = "an invoice".repeat(2_000).getBytes();

  public static void main(String[] arguments) throws Exception {
    Security.addProvider(new CloudHsmProvider());
    Callable<byte[]> request = request(arguments[0]);
    for (int i = 0; i < 60; i++) {
      if (!Arrays.equals(request.call(), CONTENT)) {
        throw new AssertionError("another content");
      }
    }
  }

  private static Callable<byte[]> request(String way) throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("RSA", HSM).generateKeyPair();
    SecretKey secret = KeyGenerator.getInstance("AES", HSM).generateKey();
    var mail = new Mail(pair);
    var usual = new JceKeyTransEnvelopedRecipient(pair.getPrivate());
    var aes = new Vault(JceMasterKey.getInstance(secret, HSM, "vault", "AES/GCM/NoPadding"));
    var rsa = new Vault(JceMasterKey.getInstance(pair.getPublic(), pair.getPrivate(), HSM, "vault", OAEP));

    return switch (way) {
      case "cms-named" -> () -> mail.open(mail.seal(CONTENT, null), usual.setProvider(HSM));
      case "cms-unnamed" -> () -> mail.open(mail.seal(CONTENT, null), usual);
      case "cms-sender" -> () -> mail.openAndDestroy(mail.seal(CONTENT, HSM));
      case "cms-destroys" -> () -> mail.openAndDestroy(mail.seal(CONTENT, null));
      case "sdk-aes" -> () -> aes.open(aes.seal(CONTENT));
      case "sdk-rsa" -> () -> rsa.open(rsa.seal(CONTENT));
      default -> throw new IllegalArgumentException(way);
    };
  }
}
