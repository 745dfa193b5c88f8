import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.function.Consumer;
import org.bouncycastle.bcpg.BCPGInputStream;
import org.bouncycastle.bcpg.HashAlgorithmTags;
import org.bouncycastle.bcpg.PublicKeyAlgorithmTags;
import org.bouncycastle.bcpg.PublicKeyPacket;
import org.bouncycastle.bcpg.sig.KeyFlags;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openpgp.PGPKeyPair;
import org.bouncycastle.openpgp.PGPPublicKey;
import org.bouncycastle.openpgp.PGPSignature;
import org.bouncycastle.openpgp.PGPSignatureGenerator;
import org.bouncycastle.openpgp.PGPSignatureSubpacketGenerator;
import org.bouncycastle.openpgp.PGPUtil;
import org.bouncycastle.openpgp.operator.jcajce.JcaPGPContentSignerBuilder;
import org.bouncycastle.openpgp.operator.jcajce.JcaPGPKeyPair;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** {@link HsmPgpSigner}, judged by GnuPG, and compared with BouncyCastle and a key in software. */
class OpenPgpRemedyTest {
  private static final String RSA = "known-rsa";
  private static final String NO_PAIR = "The private key does not belong to the public key";
  private static final String MAY_NOT_SIGN = "may not sign";
  private static final Date LAST_YEAR = Date.from(Instant.now().minus(Duration.ofDays(365)));

  @TempDir Path folder;
  private Path jar;

  @BeforeEach
  void build() throws Exception {
    jar = Files.writeString(folder.resolve("app.jar"), "A release\r\n");
  }

  @Test
  void gpgAcceptsEachKindOfKey() throws Exception {
    for (String label : List.of("rsa", "ec", "known-ec384", "known-ec521")) {
      Path published = publish(label);

      Path signature = new HsmPgpSigner(published, Application.privateKey(label)).sign(jar);

      assertEquals(folder.resolve("app.jar.asc"), signature);
      assertTrue(Files.readString(signature).startsWith("-----BEGIN PGP SIGNATURE-----"));
      Gpg.knowing(published).assertProtects(jar);
      Application.assertHsmDid("sign", label);
    }
  }

  @Test
  void thePublicKeyOnlySignsAndCertifiesWithSha512() throws Exception {
    Path published = publish("rsa");
    Gpg gpg = Gpg.knowing(published);

    gpg.run("--with-colons", "--list-keys").assertSucceeded(":scSC:", OpenPgpTest.USER_ID);
    gpg.run("--list-packets", published).assertSucceeded("sigclass 0x13", "digest algo 10");
  }

  @Test
  void signsTheSameBytesAsInSoftwareForAKeyOfLastYear() throws Exception {
    PGPKeyPair software = inSoftware();
    Path published = publishInSoftware(HashAlgorithmTags.SHA256, subpackets -> {});

    Path file = new HsmPgpSigner(published, Application.privateKey(RSA)).sign(jar);

    PGPSignature remedied;
    try (InputStream armored = Files.newInputStream(file)) {
      remedied = new PGPSignature(new BCPGInputStream(PGPUtil.getDecoderStream(armored)));
    }
    var subpackets = new PGPSignatureSubpacketGenerator();
    subpackets.setSignatureCreationTime(true, remedied.getCreationTime());
    subpackets.setIssuerFingerprint(false, software.getPublicKey());
    var usual = start(PGPSignature.BINARY_DOCUMENT, HashAlgorithmTags.SHA512, subpackets);
    usual.update(Files.readAllBytes(jar));

    assertArrayEquals(usual.generate().getEncoded(), remedied.getEncoded());
    Gpg.knowing(published).assertProtects(jar);
  }

  @Test
  void signsALargeFileAndAnEmptyOne() throws Exception {
    Path published = publish("rsa");
    var signer = new HsmPgpSigner(published, Application.privateKey("rsa"));
    Gpg gpg = Gpg.knowing(published);

    for (int size : List.of(8_000_001, 0)) {
      signer.sign(Files.write(jar, new byte[size]));
      gpg.assertProtects(jar);
    }
  }

  @Test
  void signsManyFilesAndLeavesNoKey() throws Exception {
    Path published = publish("ec");
    var signer = new HsmPgpSigner(published, Application.privateKey("ec"));

    Load.assertLeavesNoKey(i -> signer.sign(Files.writeString(folder.resolve(i + ".jar"), "" + i)));

    Gpg.knowing(published).assertProtects(folder.resolve("50.jar"));
  }

  @Test
  void keepsThePublishedKey() throws Exception {
    Path published = publish("rsa");
    String before = Files.readString(published);

    assertRefuses(FileAlreadyExistsException.class, "another fingerprint", () -> publish("rsa"));

    assertEquals(before, Files.readString(published));
  }

  @Test
  void refusesThePrivateKeyOfAnotherPair() throws Exception {
    for (String label : List.of("rsa", "ec")) {
      Path published = publish(label);
      Path second = folder.resolve("second.asc");

      for (String other : List.of(RSA, "known-ec", "known-ec521")) {
        PrivateKey key = Application.privateKey(other);
        assertRefuses(NO_PAIR, () -> new HsmPgpSigner(published, key));
        assertRefuses(
            NO_PAIR,
            () -> HsmPgpSigner.createPublicKey(second, key, OpenPgpTest.publicKey(label), "Acme"));
      }
      assertFalse(Files.exists(second));
    }
  }

  @Test
  void refusesUnsuitableKeysAndAnEmptyUserId() throws Exception {
    var shortRsa = KeyPairGenerator.getInstance("RSA", "SunRsaSign");
    shortRsa.initialize(1024);
    var shortCurve = KeyPairGenerator.getInstance("EC", new BouncyCastleProvider());
    shortCurve.initialize(new ECGenParameterSpec("secp224r1"));
    var edwards = KeyPairGenerator.getInstance("Ed25519", "SunEC");
    Path file = folder.resolve("key.asc");

    for (KeyPairGenerator generator : List.of(shortRsa, shortCurve, edwards)) {
      KeyPair pair = generator.generateKeyPair();
      assertRefuses(
          "Use RSA of at least 2048 bits",
          () -> HsmPgpSigner.createPublicKey(file, pair.getPrivate(), pair.getPublic(), "Acme"));
    }
    assertRefuses(
        "The user ID is empty",
        () ->
            HsmPgpSigner.createPublicKey(
                file, Application.privateKey("rsa"), OpenPgpTest.publicKey("rsa"), " "));
  }

  @Test
  void gpgAndTheSignerHonourARevocation() throws Exception {
    Path published = publish("ec");
    PrivateKey key = Application.privateKey("ec");
    var signer = new HsmPgpSigner(published, key);
    signer.sign(jar);
    Gpg gpg = Gpg.knowing(published);

    Path revoked = Files.writeString(folder.resolve("revoked.asc"), signer.revokedPublicKey());

    gpg.run("--import", revoked).assertSucceeded();
    gpg.verify(jar).assertPrinted("REVKEYSIG");
    assertMayNotSign(new HsmPgpSigner(revoked, key));
  }

  @Test
  void refusesAnExpiredKey() throws Exception {
    Path published =
        publishInSoftware(HashAlgorithmTags.SHA256, it -> it.setKeyExpirationTime(true, 86400));

    assertMayNotSign(new HsmPgpSigner(published, Application.privateKey(RSA)));
  }

  @Test
  void refusesAKeyThatOnlyCertifies() throws Exception {
    Path published =
        publishInSoftware(
            HashAlgorithmTags.SHA256, it -> it.setKeyFlags(true, KeyFlags.CERTIFY_OTHER));

    assertMayNotSign(new HsmPgpSigner(published, Application.privateKey(RSA)));
  }

  @Test
  void refusesASelfSignatureWithSha1() throws Exception {
    Path published = publishInSoftware(HashAlgorithmTags.SHA1, subpackets -> {});

    assertMayNotSign(new HsmPgpSigner(published, Application.privateKey(RSA)));
  }

  private Path publish(String label) throws Exception {
    Path file = folder.resolve(label + ".asc");
    HsmPgpSigner.createPublicKey(
        file, Application.privateKey(label), OpenPgpTest.publicKey(label), OpenPgpTest.USER_ID);
    return file;
  }

  /** Writes the public key of a team that has made its pair before it had an HSM. */
  private Path publishInSoftware(int digest, Consumer<PGPSignatureSubpacketGenerator> change)
      throws Exception {
    var subpackets = new PGPSignatureSubpacketGenerator();
    subpackets.setSignatureCreationTime(true, LAST_YEAR);
    subpackets.setKeyFlags(true, KeyFlags.CERTIFY_OTHER | KeyFlags.SIGN_DATA);
    change.accept(subpackets);

    PGPPublicKey key = inSoftware().getPublicKey();
    PGPSignature selfSignature =
        start(PGPSignature.POSITIVE_CERTIFICATION, digest, subpackets)
            .generateCertification(OpenPgpTest.USER_ID, key);

    Path file = folder.resolve("old.asc");
    OpenPgpTest.writeArmored(
        file, PGPPublicKey.addCertification(key, OpenPgpTest.USER_ID, selfSignature).getEncoded());
    return file;
  }

  private static PGPSignatureGenerator start(
      int type, int digest, PGPSignatureSubpacketGenerator subpackets) throws Exception {
    PGPKeyPair pair = inSoftware();
    var signers = new JcaPGPContentSignerBuilder(PublicKeyAlgorithmTags.RSA_GENERAL, digest);
    var generator = new PGPSignatureGenerator(signers, pair.getPublicKey());
    generator.init(type, pair.getPrivateKey());
    generator.setHashedSubpackets(subpackets.generate());
    return generator;
  }

  private static PGPKeyPair inSoftware() throws Exception {
    var file = Application.inSoftware(RSA);
    var pair =
        new KeyPair(
            file.getCertificate(RSA).getPublicKey(),
            (PrivateKey) file.getKey(RSA, Application.PASSWORD));
    return new JcaPGPKeyPair(
        PublicKeyPacket.VERSION_4, PublicKeyAlgorithmTags.RSA_GENERAL, pair, LAST_YEAR);
  }

  private void assertMayNotSign(HsmPgpSigner signer) throws Exception {
    Path next = Files.writeString(folder.resolve("next.jar"), "The next release");

    assertRefuses(IllegalStateException.class, MAY_NOT_SIGN, () -> signer.sign(next));

    assertFalse(Files.exists(folder.resolve("next.jar.asc")));
  }

  private static void assertRefuses(String part, Executable call) {
    assertRefuses(IllegalArgumentException.class, part, call);
  }

  private static void assertRefuses(Class<? extends Exception> type, String part, Executable call) {
    String message = assertThrows(type, call).getMessage();
    assertTrue(message.contains(part), message);
  }
}
