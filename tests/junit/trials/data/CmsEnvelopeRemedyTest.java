import static org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers.id_RSAES_OAEP;
import static org.bouncycastle.cms.CMSAlgorithm.AES128_CBC;
import static org.bouncycastle.cms.CMSAlgorithm.AES128_GCM;
import static org.bouncycastle.cms.CMSAlgorithm.AES256_CBC;
import static org.bouncycastle.cms.CMSAlgorithm.AES256_CCM;
import static org.bouncycastle.cms.CMSAlgorithm.AES256_GCM;
import static org.bouncycastle.cms.CMSAlgorithm.CAMELLIA256_CBC;
import static org.bouncycastle.cms.CMSAlgorithm.DES_EDE3_CBC;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.hsmbridge.junit.AcceptFinding;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import javax.crypto.Cipher;
import org.bouncycastle.asn1.cms.GCMParameters;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cms.CMSAlgorithmNotAllowedException;
import org.bouncycastle.cms.CMSAuthEnvelopedData;
import org.bouncycastle.cms.CMSAuthEnvelopedDataParser;
import org.bouncycastle.cms.CMSEnvelopedData;
import org.bouncycastle.cms.CMSEnvelopedDataParser;
import org.bouncycastle.cms.CMSException;
import org.bouncycastle.cms.CMSTagLengthException;
import org.bouncycastle.cms.Recipient;
import org.bouncycastle.cms.RecipientInformationStore;
import org.bouncycastle.cms.jcajce.JceCMSContentEncryptorBuilder;
import org.bouncycastle.cms.jcajce.JceKeyTransAuthEnvelopedRecipient;
import org.bouncycastle.cms.jcajce.JceKeyTransEnvelopedRecipient;
import org.bouncycastle.cms.jcajce.JceKeyTransRecipient;
import org.bouncycastle.cms.jcajce.JceKeyTransRecipientId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Compares {@code DecryptingRecipient} with BouncyCastle's recipients and a key in software. */
class CmsEnvelopeRemedyTest {

  private final X509Certificate certificate;
  private final AlgorithmIdentifier oaep;
  private final List<JceKeyTransRecipient> enveloped;
  private final List<JceKeyTransRecipient> authEnveloped;
  private final List<JceKeyTransRecipient> all;

  @TempDir Path folder;

  CmsEnvelopeRemedyTest() throws Exception {
    certificate = Application.certificate("known-rsa");
    var message = Envelopes.withOaep(certificate, AES256_CBC);
    oaep = message.getRecipientInfos().iterator().next().getKeyEncryptionAlgorithm();

    PrivateKey inHsm = Application.privateKey("known-rsa");
    var inSoftware =
        (PrivateKey) Application.inSoftware("known-rsa").getKey("known-rsa", Application.PASSWORD);
    all =
        List.of(
            new JceKeyTransEnvelopedRecipient(inSoftware),
            new DecryptingRecipient(inHsm),
            new JceKeyTransAuthEnvelopedRecipient(inSoftware),
            new DecryptingRecipient.AuthEnveloped(inHsm));
    all.forEach(recipient -> recipient.setProvider(Envelopes.BC));
    enveloped = all.subList(0, 2);
    authEnveloped = all.subList(2, 4);
  }

  @Test
  void readsEachCipher() throws Exception {
    var ciphers =
        List.of(AES128_CBC, AES128_GCM, AES256_GCM, AES256_CCM, DES_EDE3_CBC, CAMELLIA256_CBC);
    for (var cipher : ciphers) {
      assertBothOpen(Envelopes.withOaep(certificate, cipher));
    }
    Application.assertHsmDid("decrypt", "known-rsa");
  }

  @Test
  void readsADerivedContentKey() throws Exception {
    var builder = new JceCMSContentEncryptorBuilder(AES256_GCM).setEnableSha256HKdf(true);
    var encryptor = builder.setProvider(Envelopes.BC).build();
    assertBothOpen(Envelopes.seal(OaepRecipientInfo.of(certificate), encryptor));
  }

  @Test
  void streamsWhatOpensslHasEncrypted() throws Exception {
    for (String hash : List.of("sha1", "sha256", "sha512")) {
      byte[] message = openssl("-aes-256-cbc", hash);
      for (Recipient recipient : enveloped) {
        var parser = new CMSEnvelopedDataParser(message);
        assertArrayEquals(Envelopes.CONTENT, stream(parser.getRecipientInfos(), recipient));
      }
    }
  }

  @Test
  void readsAuthEnvelopedDataUnlessItWasChanged() throws Exception {
    byte[] message = openssl("-aes-256-gcm", "sha256");
    byte[] changed = WithKnownAes.changed(message, message.length / 2);
    for (Recipient recipient : authEnveloped) {
      var parser = new CMSAuthEnvelopedDataParser(message);
      assertArrayEquals(Envelopes.CONTENT, stream(parser.getRecipientInfos(), recipient));

      var information = new CMSAuthEnvelopedData(changed).getRecipientInfos().iterator().next();
      assertThrows(CMSException.class, () -> information.getContent(recipient));
    }
  }

  @Test
  void refusesACipherThatIsNotAllowed() throws Exception {
    byte[] key = encrypted(32);
    for (JceKeyTransRecipient recipient : all) {
      recipient.setAllowedContentAlgorithms(Set.of(AES128_GCM));
      assertThrows(
          CMSAlgorithmNotAllowedException.class,
          () -> recipient.getRecipientOperator(oaep, gcm(16), key));
    }
  }

  @Test
  void refusesAShortTag() throws Exception {
    byte[] key = encrypted(32);
    for (JceKeyTransRecipient recipient : all) {
      recipient.setMinimumTagSize(128).getRecipientOperator(oaep, gcm(16), key);
      assertThrows(
          CMSTagLengthException.class, () -> recipient.getRecipientOperator(oaep, gcm(12), key));
    }
  }

  @Test
  void refusesAKeyOfAnotherSizeIfAskedTo() throws Exception {
    byte[] key = encrypted(16);
    for (JceKeyTransRecipient recipient : all) {
      recipient.getRecipientOperator(oaep, gcm(16), key);
      recipient.setKeySizeValidation(true);
      assertThrows(CMSException.class, () -> recipient.getRecipientOperator(oaep, gcm(16), key));
    }
  }

  @Test
  void refusesAMalformedKey() throws Exception {
    byte[] key = encrypted(32);
    JceKeyTransRecipient stock = enveloped.get(0);
    JceKeyTransRecipient remedy = enveloped.get(1);
    var keys = List.of(WithKnownAes.changed(key, 9), new byte[0], new byte[300], encrypted(0));
    for (byte[] malformed : keys) {
      assertThrows(Exception.class, () -> stock.getRecipientOperator(oaep, gcm(16), malformed));
      assertThrows(CMSException.class, () -> remedy.getRecipientOperator(oaep, gcm(16), malformed));
    }

    var notRsa = new AlgorithmIdentifier(AES256_CBC, oaep.getParameters());
    for (var transport : List.of(notRsa, new AlgorithmIdentifier(id_RSAES_OAEP))) {
      assertThrows(CMSException.class, () -> remedy.getRecipientOperator(transport, gcm(16), key));
    }
  }

  @Test
  @AcceptFinding(name = "fips-pkcs1-encryption", reason = "The refusal is what is tested")
  void refusesPkcs1InFipsModeWithACheckedException() throws Exception {
    CMSEnvelopedData message = Envelopes.withPkcs1(certificate, AES256_CBC);
    assertThrows(CMSException.class, () -> Envelopes.open(message, enveloped.get(1)));
  }

  @Test
  void leavesNoKeyAlsoIfAMessageIsRefused() throws Exception {
    Recipient remedy = enveloped.get(1);
    CMSEnvelopedData message = Envelopes.withOaep(certificate, AES256_GCM);
    var changed = new CMSEnvelopedData(WithKnownAes.changed(message.getEncoded(), 9_000));
    var forAnother = Envelopes.withOaep(Application.certificate("rsa"), AES256_GCM);

    Load.assertLeavesNoKey(
        i -> {
          assertArrayEquals(Envelopes.CONTENT, Envelopes.open(message, remedy));
          var refused = i % 2 == 0 ? changed : forAnother;
          assertThrows(CMSException.class, () -> Envelopes.open(refused, remedy));
        });
  }

  @Test
  void sendsOaepWithNoProvider() throws Exception {
    Load.assertLeavesNoKey(
        i -> assertArrayEquals(Envelopes.CONTENT, Envelopes.open(send(), enveloped.get(1))));

    Files.write(folder.resolve("message"), send().getEncoded());
    var key = Application.inSoftware("known-rsa").getKey("known-rsa", Application.PASSWORD);
    Files.write(folder.resolve("key"), key.getEncoded());
    assertArrayEquals(Envelopes.CONTENT, cms("-decrypt -inform DER -in message -inkey key"));
  }

  @Test
  void aRecipientRefusesCloudHsmForTheContent() throws Exception {
    String words = "CloudHSM must not get the content";
    byte[] key = encrypted(32);
    for (JceKeyTransRecipient remedy : remedies()) {
      Executable open = () -> remedy.getRecipientOperator(oaep, gcm(16), key);
      WithKnownAes.assertRefusesHsmFirst(words, open);

      remedy.setProvider("CloudHSM");
      WithKnownAes.assertRefuses(words, open);
      remedy.setProvider(Envelopes.BC).setContentProvider(Application.HSM);
      WithKnownAes.assertRefuses(words, open);

      remedy.setProvider(Application.HSM).setContentProvider(Envelopes.BC);
      assertDoesNotThrow(open);
    }
  }

  @Test
  void aRecipientRefusesAMappingThatItWouldIgnore() throws Exception {
    byte[] key = encrypted(32);
    for (JceKeyTransRecipient remedy : remedies()) {
      remedy.setAlgorithmMapping(id_RSAES_OAEP, "RSA/ECB/OAEPPadding");

      WithKnownAes.assertRefuses(
          "Do not call setAlgorithmMapping", () -> remedy.getRecipientOperator(oaep, gcm(16), key));
    }
  }

  @Test
  void aSenderRefusesCloudHsm() throws Exception {
    var sender = OaepRecipientInfo.of(certificate);
    WithKnownAes.assertRefuses("A sender needs no HSM", () -> sender.setProvider("CloudHSM"));
    WithKnownAes.assertRefuses("A sender needs no HSM", () -> sender.setProvider(Application.HSM));

    var inHsm = new JceCMSContentEncryptorBuilder(AES256_CBC).setProvider("CloudHSM").build();
    WithKnownAes.assertRefuses("key is in the HSM", () -> Envelopes.seal(sender, inHsm));
  }

  private static List<JceKeyTransRecipient> remedies() throws Exception {
    PrivateKey key = Application.privateKey("known-rsa");
    return List.of(new DecryptingRecipient(key), new DecryptingRecipient.AuthEnveloped(key));
  }

  private CMSEnvelopedData send() throws Exception {
    var encryptor = new JceCMSContentEncryptorBuilder(AES256_CBC).build();
    return Envelopes.seal(OaepRecipientInfo.of(certificate), encryptor);
  }

  private void assertBothOpen(CMSEnvelopedData message) throws Exception {
    for (Recipient recipient : enveloped) {
      assertArrayEquals(Envelopes.CONTENT, Envelopes.open(message, recipient));
    }
  }

  private byte[] stream(RecipientInformationStore store, Recipient recipient) throws Exception {
    var information = store.get(new JceKeyTransRecipientId(certificate));
    return information.getContentStream(recipient).getContentStream().readAllBytes();
  }

  /** Returns a content key of this many bytes, as a message holds it. */
  private byte[] encrypted(int bytes) throws Exception {
    Cipher cipher = Cipher.getInstance("RSA/NONE/OAEPWithSHA256AndMGF1Padding", Envelopes.BC);
    cipher.init(Cipher.ENCRYPT_MODE, certificate.getPublicKey());
    return cipher.doFinal(new byte[bytes]);
  }

  private static AlgorithmIdentifier gcm(int tagBytes) {
    return new AlgorithmIdentifier(AES256_GCM, new GCMParameters(new byte[12], tagBytes));
  }

  private byte[] openssl(String cipher, String hash) throws Exception {
    Files.write(folder.resolve("content"), Envelopes.CONTENT);
    Files.write(folder.resolve("certificate"), certificate.getEncoded());
    return cms(
        "-encrypt -binary -in content -outform DER %s -recip certificate".formatted(cipher)
            + " -keyopt rsa_padding_mode:oaep -keyopt rsa_oaep_md:"
            + hash);
  }

  private byte[] cms(String arguments) throws Exception {
    var command = new ProcessBuilder(("openssl cms " + arguments).split(" "));
    Process process = command.directory(folder.toFile()).start();
    byte[] output = process.getInputStream().readAllBytes();
    assertEquals(0, process.waitFor(), new String(process.getErrorStream().readAllBytes()));
    return output;
  }
}
