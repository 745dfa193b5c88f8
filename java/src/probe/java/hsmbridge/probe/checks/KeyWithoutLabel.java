// A key without a label cannot become a keystore entry.
// Source: seen, https://github.com/RadiumGu/pix-proxy-samples, CLOUDHSM_BCB_V2_HANDOFF.zh-CN.md
// Prints: KeyStoreException: The given alias … does not match label ""…

import java.security.KeyStore;
import javax.crypto.KeyGenerator;

class KeyWithoutLabel {
  public static void main(String[] args) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("AES", "CloudHSM");
    generator.init(256);
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    keys.setKeyEntry(args[0], generator.generateKey(), null, null);
    System.out.println("set");
  }
}
