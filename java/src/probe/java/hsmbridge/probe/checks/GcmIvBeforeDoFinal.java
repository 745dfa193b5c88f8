// Until doFinal, the IV of AES-GCM is 12 zero bytes.
// Source: seen, https://github.com/sunchaoqun/cloudhsm (AesGcmCodec.java) and https://github.com/aobao32/cloudhsm-101
// Prints: 000000000000000000000000
import java.util.HexFormat;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;

class GcmIvBeforeDoFinal {
  public static void main(String[] args) throws Exception {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding", "CloudHSM");
    cipher.init(Cipher.ENCRYPT_MODE, KeyGenerator.getInstance("AES", "CloudHSM").generateKey());
    System.out.println(HexFormat.of().formatHex(cipher.getIV()));
  }
}
