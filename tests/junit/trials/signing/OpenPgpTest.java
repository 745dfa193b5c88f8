import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.util.Date;
import org.bouncycastle.bcpg.ArmoredOutputStream;
import org.bouncycastle.bcpg.HashAlgorithmTags;
import org.bouncycastle.bcpg.PublicKeyAlgorithmTags;
import org.bouncycastle.bcpg.PublicKeyPacket;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openpgp.PGPPublicKey;
import org.bouncycastle.openpgp.PGPSignature;
import org.bouncycastle.openpgp.PGPSignatureGenerator;
import org.bouncycastle.openpgp.operator.jcajce.JcaPGPContentSignerBuilder;
import org.bouncycastle.openpgp.operator.jcajce.JcaPGPKeyConverter;
import org.bouncycastle.openpgp.operator.jcajce.JcaPGPKeyPair;
import org.bouncycastle.openpgp.operator.jcajce.JcaPGPPrivateKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * BouncyCastle's detached OpenPGP signatures, with the classes of its examples. Its
 * JcaPGPPrivateKey wraps a key that has no bytes.
 */
class OpenPgpTest {
  static final String USER_ID = "Acme Releases <dev@acme.example>";

  @TempDir Path folder;

  @Test
  void convertsAPair() throws Exception {
    var pair = new KeyPair(publicKey("rsa"), Application.privateKey("rsa"));

    new JcaPGPKeyPair(
        PublicKeyPacket.VERSION_4, PublicKeyAlgorithmTags.RSA_GENERAL, pair, new Date());
  }

  @Test
  void signsWithRsa() throws Exception {
    signAndVerify("rsa", PublicKeyAlgorithmTags.RSA_GENERAL, null);
  }

  @Test
  void signsWithEc() throws Exception {
    signAndVerify("ec", PublicKeyAlgorithmTags.ECDSA, null);
  }

  @Test
  void signsWithBouncyCastle() throws Exception {
    signAndVerify("rsa", PublicKeyAlgorithmTags.RSA_GENERAL, new BouncyCastleProvider());
  }

  @Test
  void signsWithCloudHsm() throws Exception {
    signAndVerify("rsa", PublicKeyAlgorithmTags.RSA_GENERAL, Application.HSM);
  }

  static PublicKey publicKey(String label) throws Exception {
    return Application.certificate(label).getPublicKey();
  }

  /** The provider is null if the team names none. */
  private void signAndVerify(String label, int algorithm, Provider provider) throws Exception {
    var signers = new JcaPGPContentSignerBuilder(algorithm, HashAlgorithmTags.SHA256);
    if (provider != null) {
      signers.setProvider(provider);
    }
    PrivateKey privateKey = Application.privateKey(label);
    PGPPublicKey key =
        new JcaPGPKeyConverter()
            .getPGPPublicKey(PublicKeyPacket.VERSION_4, algorithm, publicKey(label), new Date());
    var generator = new PGPSignatureGenerator(signers, key);

    generator.init(PGPSignature.POSITIVE_CERTIFICATION, new JcaPGPPrivateKey(key, privateKey));
    PGPSignature selfSignature = generator.generateCertification(USER_ID, key);
    Path published = folder.resolve("key.asc");
    writeArmored(
        published, PGPPublicKey.addCertification(key, USER_ID, selfSignature).getEncoded());

    Path jar = Files.writeString(folder.resolve("app.jar"), "A release");
    generator.init(PGPSignature.BINARY_DOCUMENT, new JcaPGPPrivateKey(key, privateKey));
    generator.update(Files.readAllBytes(jar));
    writeArmored(folder.resolve("app.jar.asc"), generator.generate().getEncoded());

    Gpg.knowing(published).assertProtects(jar);
    Application.assertHsmDid("sign", label);
  }

  static void writeArmored(Path file, byte[] packets) throws Exception {
    try (OutputStream bytes = Files.newOutputStream(file);
        var armor = new ArmoredOutputStream(bytes)) {
      armor.write(packets);
    }
  }
}
