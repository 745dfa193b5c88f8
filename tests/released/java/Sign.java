import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.io.FileInputStream;
import java.io.InputStream;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Security;
import java.security.Signature;
import java.security.cert.X509Certificate;

/** Signs with the key "receipts" of the keystore file in the first argument, whose password is the second. */
public final class Sign {
  public static void main(String[] arguments) throws Exception {
    Security.addProvider(new CloudHsmProvider());
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    try (InputStream file = new FileInputStream(arguments[0])) {
      keys.load(file, arguments[1].toCharArray());
    }

    Signature signer = Signature.getInstance("SHA256withRSA", "CloudHSM");
    signer.initSign((PrivateKey) keys.getKey("receipts", null));

    X509Certificate certificate = (X509Certificate) keys.getCertificate("receipts");
    Signature verifier = Signature.getInstance("SHA256withRSA", "SunRsaSign");
    verifier.initVerify(certificate);
    System.out.println(certificate.getSubjectX500Principal() + " " + verifier.verify(signer.sign()));
  }
}
