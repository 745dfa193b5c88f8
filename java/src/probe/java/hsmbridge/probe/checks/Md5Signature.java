// Signatures with MD5 are not supported.
// Source: documented, user guide, "Supported mechanisms for JCE provider"
// Prints: NoSuchAlgorithmException…
import java.security.Signature;

class Md5Signature {
  public static void main(String[] args) throws Exception {
    Signature.getInstance("MD5withRSA", "CloudHSM");
  }
}
