// An AES key can compute HMACs too.
// Source: seen, client SDK 5.16.2
// Prints: 48
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;

class HmacWithAesKey {
  public static void main(String[] args) throws Exception {
    Mac mac = Mac.getInstance("HmacSHA384", "CloudHSM");
    mac.init(KeyGenerator.getInstance("AES", "CloudHSM").generateKey());
    System.out.println(mac.doFinal(new byte[16]).length);
  }
}
