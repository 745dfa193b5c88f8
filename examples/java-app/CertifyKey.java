import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Base64;
import javax.security.auth.x500.X500Principal;

/**
 * Requests the first certificate of an RSA key in the HSM, and imports the CA's reply.
 *
 * <p>keytool does both only for a key that has a certificate already. This program needs only the
 * JDK and AWS's provider, which logs in with HSM_USER and HSM_PASSWORD. The keystore file's
 * password comes from KEYSTORE_PASSWORD.
 */
public final class CertifyKey {
  private static final String USAGE =
      "Usage: CertifyKey request PRIVATE_LABEL PUBLIC_LABEL SUBJECT\n"
          + "       CertifyKey import PRIVATE_LABEL CHAIN_FILE KEYSTORE_FILE";

  /** The AlgorithmIdentifier of SHA256withRSA in DER, from RFC 4055. */
  private static final byte[] SHA256_WITH_RSA =
      new BigInteger("300d06092a864886f70d01010b0500", 16).toByteArray();

  private static final int INTEGER = 0x02;
  private static final int BIT_STRING = 0x03;
  private static final int SEQUENCE = 0x30;
  private static final int ATTRIBUTES = 0xa0;

  private CertifyKey() {}

  /** Runs {@code request} or {@code import}; without arguments, prints the usage. */
  public static void main(String[] args) throws Exception {
    if (args.length != 4 || !(args[0].equals("request") || args[0].equals("import"))) {
      System.err.println(USAGE);
      System.exit(2);
    }

    Security.addProvider(new CloudHsmProvider());
    if (args[0].equals("request")) {
      printRequest(args[1], args[2], new X500Principal(args[3]));
    } else {
      importChain(args[1], Paths.get(args[2]), Paths.get(args[3]));
    }
  }

  /** Prints a certificate request (PKCS#10, RFC 2986) as PEM. The HSM signs it. */
  private static void printRequest(String privateLabel, String publicLabel, X500Principal subject)
      throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance(CloudHsmProvider.CLOUDHSM_KEYSTORE_TYPE);
    store.load(null, null);
    PrivateKey privateKey = find(store, privateLabel, PrivateKey.class);
    PublicKey publicKey = find(store, publicLabel, PublicKey.class);

    byte[] version = der(INTEGER, new byte[] {0});
    byte[] content =
        der(SEQUENCE, version, subject.getEncoded(), publicKey.getEncoded(), der(ATTRIBUTES));
    byte[] signature = der(BIT_STRING, new byte[] {0}, sign(privateKey, content));
    byte[] request = der(SEQUENCE, content, SHA256_WITH_RSA, signature);

    System.out.println("-----BEGIN CERTIFICATE REQUEST-----");
    System.out.println(Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(request));
    System.out.println("-----END CERTIFICATE REQUEST-----");
  }

  /** Adds a chain, which starts with the key's certificate, to a new or existing keystore file. */
  private static void importChain(String label, Path chainFile, Path keystoreFile)
      throws GeneralSecurityException, IOException {
    String variable = System.getenv("KEYSTORE_PASSWORD");
    if (variable == null) {
      throw new IllegalStateException("Set KEYSTORE_PASSWORD to the keystore file's password.");
    }
    char[] password = variable.toCharArray();

    Certificate[] chain;
    try (InputStream in = Files.newInputStream(chainFile)) {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      chain = factory.generateCertificates(in).toArray(new Certificate[0]);
    }

    KeyStore store = KeyStore.getInstance(CloudHsmProvider.CLOUDHSM_KEYSTORE_TYPE);
    try (InputStream in = Files.exists(keystoreFile) ? Files.newInputStream(keystoreFile) : null) {
      store.load(in, password);
    }

    PrivateKey key = find(store, label, PrivateKey.class);
    if (chain.length == 0 || !isCertificateOf(key, chain[0])) {
      throw new IllegalArgumentException(
          chainFile + " does not start with a certificate for the key " + label + ".");
    }
    store.setKeyEntry(label, key, password, chain);

    // If store() fails, an existing file keeps its entries.
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    store.store(content, password);
    Files.write(keystoreFile, content.toByteArray());
  }

  private static <T extends Key> T find(KeyStore store, String label, Class<T> type)
      throws GeneralSecurityException {
    Key key = store.getKey(label, null);
    if (!type.isInstance(key) || !key.getAlgorithm().equals("RSA")) {
      throw new IllegalArgumentException(
          "The HSM has no RSA " + type.getSimpleName() + " with the label " + label + ".");
    }
    return type.cast(key);
  }

  private static byte[] sign(PrivateKey key, byte[] data) throws GeneralSecurityException {
    Signature signer = Signature.getInstance("SHA256withRSA", CloudHsmProvider.PROVIDER_NAME);
    signer.initSign(key);
    signer.update(data);
    return signer.sign();
  }

  /** Returns whether the certificate's public key verifies a signature of the private key. */
  private static boolean isCertificateOf(PrivateKey key, Certificate certificate)
      throws GeneralSecurityException {
    byte[] data = {1, 2, 3};
    byte[] signature = sign(key, data);

    Signature verifier = Signature.getInstance("SHA256withRSA", "SunRsaSign");
    try {
      verifier.initVerify(certificate.getPublicKey());
      verifier.update(data);
      return verifier.verify(signature);
    } catch (InvalidKeyException | SignatureException otherTypeOrSize) {
      return false;
    }
  }

  /** Encodes a DER element of less than 64 KiB: the tag, the length, and the parts. */
  private static byte[] der(int tag, byte[]... parts) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.write(part);
    }

    ByteArrayOutputStream element = new ByteArrayOutputStream();
    element.write(tag);
    int length = content.size();
    if (length >= 0x100) {
      element.write(0x82);
      element.write(length >> 8);
    } else if (length >= 0x80) {
      element.write(0x81);
    }
    element.write(length);
    content.writeTo(element);
    return element.toByteArray();
  }
}
