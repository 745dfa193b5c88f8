// HMAC with SHA-256 accepts at most 16,288 bytes of data.
// Source: documented, user guide, "Supported mechanisms for JCE provider"
// Prints: 32, …Exception…
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;

class HmacOfTooMuch {
  public static void main(String[] args) throws Exception {
    Mac mac = Mac.getInstance("HmacSHA256", "CloudHSM");
    mac.init(KeyGenerator.getInstance("HmacSHA256", "CloudHSM").generateKey());
    for (int size : new int[] {16_288, 16_289}) {
      System.out.println(mac.doFinal(new byte[size]).length);
    }
  }
}
