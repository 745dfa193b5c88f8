// Triple DES keys are generated, but not in FIPS mode.
// Source: documented, user guide, "Supported key types for JCE provider"
// Prints: DESede
// Prints in FIPS mode: …Exception…
import javax.crypto.KeyGenerator;

class TripleDesKey {
  public static void main(String[] args) throws Exception {
    System.out.println(KeyGenerator.getInstance("DESede", "CloudHSM").generateKey().getAlgorithm());
  }
}
