// ECDSA signatures are DER only: there is no algorithm for the two numbers side by side.
// Source: seen, client SDK 5.17.1
// Prints: NoSuchAlgorithmException: no such algorithm: NONEwithECDSAinP1363Format for provider CloudHSM…

import java.security.Signature;

class NoP1363Format {
  public static void main(String[] args) throws Exception {
    System.out.println(Signature.getInstance("NONEwithECDSAinP1363Format", "CloudHSM").getAlgorithm());
  }
}
