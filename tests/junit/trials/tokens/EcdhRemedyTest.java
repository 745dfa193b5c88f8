import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.crypto.ECDHDecrypter;
import io.hsmbridge.junit.CloudHsmTest;
import io.jsonwebtoken.Jwts;
import java.security.PrivateKey;
import java.security.Security;
import java.security.interfaces.ECPrivateKey;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * ECDH-ES in each library, after production has switched on ECDH without a KDF. This is another
 * cluster, and the application registers its provider only once, so the class needs its own JVM.
 */
@CloudHsmTest(configureJce = "--enable-ecdh-without-kdf")
class EcdhRemedyTest {

  @Test
  void decryptsAlikeWithNimbus() throws Exception {
    Envelopes.assertOpensAlike(
        Envelopes.withEcdh(),
        (pair, token) ->
            NimbusTest.with(new ECDHDecrypter((ECPrivateKey) pair.inSoftware())).subjectOf(token),
        (pair, token) ->
            NimbusTest.with(new HsmEcdhDecrypter((ECPrivateKey) pair.inHsm())).subjectOf(token));
  }

  @Test
  void defersCriticalHeadersWithNimbus() throws Exception {
    Twins.Pair pair = Twins.pair("known-ec");
    String token = Envelopes.withCriticalHeader(pair.publicKey(), "ECDH-ES");

    var decrypter = new HsmEcdhDecrypter((ECPrivateKey) pair.inHsm(), Set.of("tenant"), null);

    assertEquals(Tokens.SUBJECT, NimbusTest.with(decrypter).subjectOf(token));
  }

  /** A team may have to use a certified provider. SunEC has no AES, so its use shows. */
  @Test
  void keepsTheProviderForTheContentWithNimbus() throws Exception {
    Twins.Pair pair = Twins.pair("known-ec");
    String token = Envelopes.byNimbus(pair.publicKey(), "ECDH-ES+A128KW", "A256GCM");
    var decrypter = new HsmEcdhDecrypter((ECPrivateKey) pair.inHsm());

    decrypter.getJCAContext().setContentEncryptionProvider(Security.getProvider("SunJCE"));
    assertEquals(Tokens.SUBJECT, NimbusTest.with(decrypter).subjectOf(token));
    decrypter.getJCAContext().setContentEncryptionProvider(Security.getProvider("SunEC"));
    assertThrows(JOSEException.class, () -> NimbusTest.with(decrypter).subjectOf(token));
  }

  @Test
  void decryptsAlikeWithJjwt() throws Exception {
    Envelopes.assertOpensAlike(
        Envelopes.withEcdh(),
        (pair, token) -> byJjwt(pair.inSoftware(), token),
        (pair, token) -> byJjwt(HsmJjwt.ecdhKey(pair.inHsm()), token));
  }

  @Test
  void decryptsAlikeWithJose4j() throws Exception {
    Envelopes.assertOpensAlike(
        Envelopes.withEcdh(), Jose4jRemedyTest::inSoftware, Jose4jRemedyTest::inHsm);
  }

  private static String byJjwt(PrivateKey key, String token) throws Exception {
    return JjwtTest.with(Jwts.parser().decryptWith(key).build()).subjectOf(token);
  }
}
