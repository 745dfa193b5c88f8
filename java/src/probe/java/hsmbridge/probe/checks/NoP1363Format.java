// ECDSA signatures are DER only: the P1363 format is not supported.
// Source: documented, user guide, "Supported mechanisms for JCE provider"; the message is that of JCA
// Prints: NoSuchAlgorithmException: no such algorithm: NONEwithECDSAinP1363Format for provider CloudHSM…

import java.security.Signature;

class NoP1363Format {
  public static void main(String[] args) throws Exception {
    System.out.println(Signature.getInstance("NONEwithECDSAinP1363Format", "CloudHSM").getAlgorithm());
  }
}
