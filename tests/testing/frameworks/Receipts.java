import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;

/** The user's program that ReceiptsTest tests. */
final class Receipts {

  private Receipts() {}

  static byte[] forTheArchive(PrivateKey key) throws GeneralSecurityException {
    return signed(Signature.getInstance("SHA256withECDSA", "CloudHSM"), key);
  }

  static byte[] forTheBrowser(PrivateKey key) throws GeneralSecurityException {
    return signed(Signature.getInstance("SHA256withECDSAinP1363Format", "CloudHSM"), key);
  }

  private static byte[] signed(Signature signature, PrivateKey key) throws GeneralSecurityException {
    signature.initSign(key);
    signature.update(new byte[1]);
    return signature.sign();
  }
}
