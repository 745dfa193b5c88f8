import static org.bouncycastle.cms.CMSAlgorithm.AES128_GCM;
import static org.bouncycastle.cms.CMSAlgorithm.AES256_CBC;
import static org.bouncycastle.cms.CMSAlgorithm.AES256_GCM;
import static org.bouncycastle.cms.CMSAlgorithm.DES_EDE3_CBC;
import static org.bouncycastle.cms.CMSAlgorithm.RC2_CBC;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.hsmbridge.junit.CloudHsmTest;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.crypto.Cipher;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.cms.GCMParameters;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cms.CMSException;
import org.bouncycastle.cms.KeyTransRecipient;
import org.bouncycastle.cms.jcajce.JceCMSContentEncryptorBuilder;
import org.bouncycastle.cms.jcajce.JceKeyTransEnvelopedRecipient;
import org.bouncycastle.cms.jcajce.JceKeyTransRecipientInfoGenerator;
import org.junit.jupiter.api.Test;

/** A cluster that allows BouncyCastle's default padding too. It needs its own JVM. */
@CloudHsmTest(clusterMode = "non-fips")
class CmsNonFipsRemedyTest {
  private static final AlgorithmIdentifier PKCS1 =
      new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption);

  private final X509Certificate certificate;
  private final KeyTransRecipient stock;
  private final KeyTransRecipient remedy;

  CmsNonFipsRemedyTest() throws Exception {
    certificate = Application.certificate("known-rsa");
    var key = Application.inSoftware("known-rsa").getKey("known-rsa", Application.PASSWORD);
    stock = new JceKeyTransEnvelopedRecipient((PrivateKey) key).setProvider(Envelopes.BC);
    remedy = new DecryptingRecipient(Application.privateKey("known-rsa")).setProvider(Envelopes.BC);
  }

  @Test
  void decryptsManyWithEitherPadding() throws Exception {
    var recipient = new DecryptingRecipient(Application.privateKey("rsa"));
    var oaep = Envelopes.withOaep(Application.certificate("rsa"), AES256_CBC);
    var pkcs1 = Envelopes.withPkcs1(Application.certificate("rsa"), AES256_CBC);
    var forAnother = Envelopes.withPkcs1(Application.certificate("rsa"), AES256_GCM);

    Load.assertLeavesNoKey(
        i -> {
          byte[] content = Envelopes.open(i % 2 == 0 ? oaep : pkcs1, recipient);
          assertArrayEquals(Envelopes.CONTENT, content);
        });
    assertThrows(CMSException.class, () -> Envelopes.open(forAnother, remedy));
    Application.assertHsmDid("decrypt", "rsa");
  }

  @Test
  void readsEachSizeOfKeyWithPkcs1() throws Exception {
    var sender = new JceKeyTransRecipientInfoGenerator(certificate).setProvider(Envelopes.BC);
    var derived = new JceCMSContentEncryptorBuilder(AES256_GCM).setEnableSha256HKdf(true);
    var messages =
        List.of(
            Envelopes.withPkcs1(certificate, AES128_GCM),
            Envelopes.withPkcs1(certificate, DES_EDE3_CBC),
            Envelopes.seal(sender, derived.setProvider(Envelopes.BC).build()));

    for (var message : messages) {
      assertArrayEquals(Envelopes.CONTENT, Envelopes.open(message, stock));
      assertArrayEquals(Envelopes.CONTENT, Envelopes.open(message, remedy));
    }
  }

  @Test
  void refusesPkcs1IfTheCipherHasNoFixedKeySize() throws Exception {
    var message = Envelopes.withPkcs1(certificate, RC2_CBC);

    assertArrayEquals(Envelopes.CONTENT, Envelopes.open(message, stock));
    WithKnownAes.assertRefuses("a known key size", () -> Envelopes.open(message, remedy));
  }

  @Test
  void doesNotTellAWrongPaddingFromAWrongKey() throws Exception {
    byte[] aboveTheModulus = new byte[256];
    Arrays.fill(aboveTheModulus, (byte) 0xff);
    var keys =
        List.of(
            encrypted("PKCS1Padding", 32),
            encrypted("PKCS1Padding", 5),
            encrypted("PKCS1Padding", 0),
            encrypted("NoPadding", 255),
            aboveTheModulus,
            new byte[300]);

    assertNotEquals(1, failures(stock, keys).size());
    assertEquals(failures(stock, keys.subList(0, 1)), failures(remedy, keys));
  }

  @Test
  void aWrongPaddingGivesTheSameKeyEachTime() throws Exception {
    byte[] key = encrypted("NoPadding", 255);

    assertArrayEquals(firstBlock(key), firstBlock(key));
    assertFalse(Arrays.equals(firstBlock(key), firstBlock(encrypted("NoPadding", 254))));
  }

  @Test
  void aWrongPaddingGivesAnotherKeyWithAnotherPrivateKey() throws Exception {
    var other = new DecryptingRecipient(Application.privateKey("rsa")).setProvider(Envelopes.BC);
    byte[] aboveTheModulus = new byte[256];
    Arrays.fill(aboveTheModulus, (byte) 0xff);

    assertFalse(Arrays.equals(firstBlock(aboveTheModulus), firstBlock(other, aboveTheModulus)));
  }

  @Test
  void readsAKeyThatHasLostALeadingZero() throws Exception {
    byte[] key;
    do {
      key = encrypted("PKCS1Padding", 32);
    } while (key[0] != 0);
    byte[] shorter = Arrays.copyOfRange(key, 1, key.length);

    assertArrayEquals(firstBlock(stock, shorter), firstBlock(shorter));
  }

  @Test
  void anOutageGivesNoWrongKey() throws Exception {
    var message = Envelopes.withPkcs1(certificate, AES256_CBC);

    Failures.assertShowsOutage("decrypt", () -> Envelopes.open(message, remedy));
  }

  /** Returns the different exceptions for content whose tag fits none of the keys. */
  private static Set<String> failures(KeyTransRecipient recipient, List<byte[]> keys) {
    var gcm = new AlgorithmIdentifier(AES256_GCM, new GCMParameters(new byte[12], 16));
    Set<String> failures = new HashSet<>();
    for (byte[] key : keys) {
      var e = assertThrows(Exception.class, () -> content(recipient, gcm, key).readAllBytes());
      failures.add(e + ", caused by " + e.getCause());
    }
    return failures;
  }

  private byte[] firstBlock(byte[] key) throws Exception {
    return firstBlock(remedy, key);
  }

  private static byte[] firstBlock(KeyTransRecipient recipient, byte[] key) throws Exception {
    var cbc = new AlgorithmIdentifier(AES256_CBC, new DEROctetString(new byte[16]));
    return content(recipient, cbc, key).readNBytes(16);
  }

  private static InputStream content(
      KeyTransRecipient recipient, AlgorithmIdentifier cipher, byte[] key) throws CMSException {
    var operator = recipient.getRecipientOperator(PKCS1, cipher, key);
    return operator.getInputStream(new ByteArrayInputStream(new byte[64]));
  }

  private byte[] encrypted(String padding, int bytes) throws Exception {
    Cipher cipher = Cipher.getInstance("RSA/ECB/" + padding, "SunJCE");
    cipher.init(Cipher.ENCRYPT_MODE, certificate.getPublicKey());
    return cipher.doFinal(Arrays.copyOf(Envelopes.CONTENT, bytes));
  }
}
