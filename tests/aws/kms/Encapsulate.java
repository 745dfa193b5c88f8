import java.security.KeyFactory;
import java.security.spec.X509EncodedKeySpec;
import java.util.HexFormat;
import javax.crypto.KEM;

/** Encapsulates to each public key with the JDK's ML-KEM, and prints the secret and its ciphertext. */
public final class Encapsulate {

  private Encapsulate() {}

  public static void main(String[] keys) throws Exception {
    HexFormat hex = HexFormat.of();
    for (String encoded : keys) {
      var key = KeyFactory.getInstance("ML-KEM").generatePublic(new X509EncodedKeySpec(hex.parseHex(encoded)));
      KEM.Encapsulated made = KEM.getInstance("ML-KEM").newEncapsulator(key).encapsulate();
      System.out.println(hex.formatHex(made.key().getEncoded()) + " " + hex.formatHex(made.encapsulation()));
    }
  }
}
