import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import com.google.crypto.tink.Aead;
import com.google.crypto.tink.aead.AeadConfig;
import org.junit.jupiter.api.Test;

/** Imports a key as the Javadoc of Tink's {@code KeysetHandle.importKey} describes. */
class TinkTest {

  @Test
  void importsTheKey() throws Exception {
    AeadConfig.register();
    Aead aead = TinkRemedyTest.aeadOf(Application.secretKey("aes"));

    byte[] content = {1, 2, 3};
    assertArrayEquals(content, aead.decrypt(aead.encrypt(content, null), null));
    Application.assertHsmDid("encrypt", "aes");
  }
}
