import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.util.Date;
import java.util.List;
import java.util.Set;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.bcpg.ArmoredOutputStream;
import org.bouncycastle.bcpg.ECDSAPublicBCPGKey;
import org.bouncycastle.bcpg.HashAlgorithmTags;
import org.bouncycastle.bcpg.PublicKeyAlgorithmTags;
import org.bouncycastle.bcpg.PublicKeyPacket;
import org.bouncycastle.bcpg.sig.KeyFlags;
import org.bouncycastle.openpgp.PGPException;
import org.bouncycastle.openpgp.PGPPublicKey;
import org.bouncycastle.openpgp.PGPPublicKeyRing;
import org.bouncycastle.openpgp.PGPSignature;
import org.bouncycastle.openpgp.PGPSignatureGenerator;
import org.bouncycastle.openpgp.PGPSignatureSubpacketGenerator;
import org.bouncycastle.openpgp.api.OpenPGPCertificate;
import org.bouncycastle.openpgp.api.OpenPGPKeyReader;
import org.bouncycastle.openpgp.operator.bc.BcPGPContentVerifierBuilderProvider;
import org.bouncycastle.openpgp.operator.jcajce.JcaPGPContentSignerBuilder;
import org.bouncycastle.openpgp.operator.jcajce.JcaPGPKeyConverter;
import org.bouncycastle.openpgp.operator.jcajce.JcaPGPPrivateKey;

/**
 * Replaces BouncyCastle's {@code JcaPGPKeyPair} and {@code JcaPGPContentSignerBuilder}, for the
 * detached OpenPGP signatures that Maven Central demands.
 *
 * <pre>
 * // Once. Keep the file in your repository, and publish it on a keyserver.
 * Path published = Path.of("release-key.asc");
 * HsmPgpSigner.createPublicKey(published, privateKey, publicKey, "Acme &lt;dev@acme.example&gt;");
 *
 * // For each release. This writes app-1.0.jar.asc.
 * new HsmPgpSigner(published, privateKey).sign(Path.of("app-1.0.jar"));
 * </pre>
 *
 * <p>This class is not a plugin of Maven or Gradle. Let Maven deploy to a folder, with {@code
 * -DaltDeploymentRepository=staging::file:FOLDER}, and then sign each jar and POM there. In Gradle,
 * publish to a repository with a {@code file:} URL, and sign the {@code .module} files too.
 *
 * <p><b>Symptom:</b> {@code JcaPGPKeyPair} throws a {@code NullPointerException}. With the provider
 * {@code BC}, signing fails with {@code Unable to create signature} and {@code key destroyed},
 * although the key is intact. With the provider {@code CloudHSM}, or with an EC key and no
 * provider, it may fail with AWS.
 *
 * <p><b>Reason:</b> {@code JcaPGPKeyPair} and the provider {@code BC} need the key's secret
 * numbers. If you name CloudHSM, BouncyCastle also asks it for digests, by names that AWS does not
 * list. If you name no provider, the JDK offers an EC key to SunEC first.
 *
 * <p><b>Limits:</b>
 *
 * <ul>
 *   <li>The provider {@code CloudHSM} must be registered. The key is RSA of at least 2048 bits, or
 *       EC on P-256, P-384 or P-521. All signatures use SHA-512.
 *   <li>Only the primary key signs, and no subkey.
 *   <li>A public key from this class never expires, and only the HSM can revoke it. So store {@link
 *       #revokedPublicKey} while you still have the private key.
 *   <li>The class asks no keyserver. It knows of a revocation only if the file has it.
 * </ul>
 */
public final class HsmPgpSigner {
  private static final Set<ASN1ObjectIdentifier> CURVES =
      Set.of(
          SECObjectIdentifiers.secp256r1,
          SECObjectIdentifiers.secp384r1,
          SECObjectIdentifiers.secp521r1);
  private static final String USE_ANOTHER_KEY =
      "Use RSA of at least 2048 bits, or EC on P-256, P-384 or P-521.";

  private final OpenPGPCertificate certificate;
  private final PGPPublicKey publicKey;
  private final PrivateKey privateKey;

  /**
   * Creates a signer, which threads can share. It takes the published key and not the HSM's public
   * key, because a fingerprint depends on the time of creation, which only that file knows.
   *
   * @throws IllegalArgumentException if the key is unsuitable, or the two keys are no pair
   */
  public HsmPgpSigner(Path publicKeyFile, PrivateKey privateKey) throws IOException, PGPException {
    this.certificate = new OpenPGPKeyReader().parseCertificate(Files.readAllBytes(publicKeyFile));
    this.publicKey = certificate.getPrimaryKey().getPGPPublicKey();
    this.privateKey = privateKey;
    requireSuitablePair(publicKey, privateKey);
  }

  /**
   * Writes a new OpenPGP public key for a pair, with a user ID and its self-signature.
   *
   * @throws FileAlreadyExistsException if the file exists: a new key has another fingerprint
   * @throws IllegalArgumentException if the key is unsuitable, or the two keys are no pair
   */
  public static void createPublicKey(
      Path file, PrivateKey privateKey, PublicKey publicKey, String userId)
      throws IOException, PGPException {
    if (Files.exists(file)) {
      throw new FileAlreadyExistsException(
          file.toString(),
          null,
          "A new public key would have another fingerprint than your published one. "
              + "Sign with this file, or choose another name for a new key.");
    }
    if (userId.isBlank()) {
      throw new IllegalArgumentException("The user ID is empty. Give a name and an address.");
    }

    PGPPublicKey bare =
        new JcaPGPKeyConverter()
            .getPGPPublicKey(
                PublicKeyPacket.VERSION_4, algorithmOf(publicKey), publicKey, new Date());
    requireSuitablePair(bare, privateKey);

    // Without flags, others could encrypt to an RSA key.
    var subpackets = new PGPSignatureSubpacketGenerator();
    subpackets.setKeyFlags(true, KeyFlags.CERTIFY_OTHER | KeyFlags.SIGN_DATA);
    subpackets.setPreferredHashAlgorithms(false, new int[] {HashAlgorithmTags.SHA512});
    PGPSignature selfSignature =
        start(PGPSignature.POSITIVE_CERTIFICATION, subpackets, bare, privateKey)
            .generateCertification(userId, bare);

    PGPPublicKey certified = PGPPublicKey.addCertification(bare, userId, selfSignature);
    String text = armored(new PGPPublicKeyRing(List.of(certified)).getEncoded());
    Files.writeString(file, text, StandardOpenOption.CREATE_NEW);
  }

  /**
   * Signs a file of any size, and returns the signature's file, whose name has {@code .asc} added.
   *
   * @throws IllegalStateException if verifiers would refuse the public key, such as a revoked one
   */
  public Path sign(Path file) throws IOException, PGPException {
    requireValidKey();

    PGPSignatureGenerator generator = start(PGPSignature.BINARY_DOCUMENT, publicKey, privateKey);
    try (InputStream content = Files.newInputStream(file)) {
      byte[] buffer = new byte[65536];
      for (int length; (length = content.read(buffer)) != -1; ) {
        generator.update(buffer, 0, length);
      }
    }

    String signature = armored(generator.generate().getEncoded());
    return Files.writeString(file.resolveSibling(file.getFileName() + ".asc"), signature);
  }

  /**
   * Returns the public key with its revocation. Keep it secret until you need it: whoever sends it
   * to a keyserver revokes your key.
   */
  public String revokedPublicKey() throws IOException, PGPException {
    PGPSignature revocation =
        start(PGPSignature.KEY_REVOCATION, publicKey, privateKey).generateCertification(publicKey);
    PGPPublicKey revoked = PGPPublicKey.addCertification(publicKey, revocation);
    return armored(
        PGPPublicKeyRing.insertPublicKey(certificate.getPGPPublicKeyRing(), revoked).getEncoded());
  }

  /** Synchronized, because BouncyCastle verifies the self-signatures in shared objects. */
  private synchronized void requireValidKey() {
    if (!certificate.getSigningKeys(new Date()).contains(certificate.getPrimaryKey())) {
      throw new IllegalStateException(
          "The OpenPGP key "
              + certificate.getPrettyFingerprint()
              + " may not sign: it is revoked, expired or not valid yet, or no valid "
              + "self-signature lets it sign. Check it with gpg --show-keys, and check the clock.");
    }
  }

  private static int algorithmOf(PublicKey key) {
    return switch (key.getAlgorithm()) {
      case "RSA" -> PublicKeyAlgorithmTags.RSA_GENERAL;
      case "EC" -> PublicKeyAlgorithmTags.ECDSA;
      default ->
          throw new IllegalArgumentException(
              "The key is for " + key.getAlgorithm() + ". " + USE_ANOTHER_KEY);
    };
  }

  private static void requireSuitablePair(PGPPublicKey publicKey, PrivateKey privateKey)
      throws PGPException {
    boolean isRsa = publicKey.getAlgorithm() == PublicKeyAlgorithmTags.RSA_GENERAL;
    boolean isSuitable =
        publicKey.getPublicKeyPacket().getKey() instanceof ECDSAPublicBCPGKey ec
            ? CURVES.contains(ec.getCurveOID())
            : isRsa && publicKey.getBitStrength() >= 2048;
    if (!isSuitable) {
      throw new IllegalArgumentException(
          "The public key is too short, or of another kind. " + USE_ANOTHER_KEY);
    }

    if (!privateKey.getAlgorithm().equals(isRsa ? "RSA" : "EC") || !isPair(publicKey, privateKey)) {
      throw new IllegalArgumentException(
          "The private key does not belong to the public key, so nobody could verify its "
              + "signatures. Check the label of the key in the HSM.");
    }
  }

  /** Signs no data and verifies that, because an EC key in the HSM does not tell its public key. */
  private static boolean isPair(PGPPublicKey publicKey, PrivateKey privateKey) throws PGPException {
    PGPSignature probe = start(PGPSignature.BINARY_DOCUMENT, publicKey, privateKey).generate();
    probe.init(new BcPGPContentVerifierBuilderProvider(), publicKey);
    return probe.verify();
  }

  private static PGPSignatureGenerator start(
      int type, PGPPublicKey publicKey, PrivateKey privateKey) throws PGPException {
    return start(type, new PGPSignatureSubpacketGenerator(), publicKey, privateKey);
  }

  private static PGPSignatureGenerator start(
      int type,
      PGPSignatureSubpacketGenerator subpackets,
      PGPPublicKey publicKey,
      PrivateKey privateKey)
      throws PGPException {
    // SHA-512 is long enough for each curve, also in FIPS mode. The second provider must follow the
    // first, which sets that of the digests too.
    var signers =
        new JcaPGPContentSignerBuilder(publicKey.getAlgorithm(), HashAlgorithmTags.SHA512)
            .setProvider("CloudHSM")
            .setDigestProvider("SUN");

    var generator = new PGPSignatureGenerator(signers, publicKey);
    generator.init(type, new JcaPGPPrivateKey(publicKey, privateKey));
    subpackets.setIssuerFingerprint(false, publicKey);
    generator.setHashedSubpackets(subpackets.generate());
    return generator;
  }

  private static String armored(byte[] packets) throws IOException {
    var text = new ByteArrayOutputStream();
    try (var armor = ArmoredOutputStream.builder().clearHeaders().build(text)) {
      armor.write(packets);
    }
    return text.toString(StandardCharsets.US_ASCII);
  }
}
