// ECDSA signatures are DER only: the P1363 format is not supported.
// Source: seen, client SDK 5.17.1
// Prints: NoSuchAlgorithmException: no such algorithm: NONEwithECDSAinP1363Format for provider CloudHSM…

import java.security.Signature;

class NoP1363Format {
  public static void main(String[] args) throws Exception {
    System.out.println(Signature.getInstance("NONEwithECDSAinP1363Format", "CloudHSM").getAlgorithm());
  }
}
