import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyReferenceSpec;
import io.hsmbridge.key.HsmKey;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.KeyStore;
import java.security.UnrecoverableKeyException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.interfaces.RSAKey;
import java.security.spec.InvalidKeySpecException;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/** Labels and other attributes that keys are found by, and keystore files. */
final class KeyStoreTargets extends Targets {

  private static final char[] PASSWORD = "changeit".toCharArray();

  /** The files are PKCS#12 files of other programs, with the password {@code changeit}. */
  KeyStoreTargets(KeyStock stock, byte[] certificate, byte[][] files) throws Exception {
    super(stock);
    addSearch(KeyAttribute.ID, bytes(8));
    addSearch(KeyAttribute.MODULUS, ((RSAKey) rsa.software().getPublic()).getModulus().toByteArray());
    addSearch(KeyAttribute.PUBLIC_EXPONENT, new byte[] {1, 0, 1});
    addSearch(KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256);
    addSearch(KeyAttribute.EC_POINT, stock.edwards.own().getPublic().getEncoded());
    addSearch(KeyAttribute.VALUE, bytes(32));
    // A key that is found is not returned, because it must not be destroyed.
    add("key reference", longBytes(((HsmKey) aes).handle()), SPEC,
        input -> Jca.store().getKey(KeyReferenceSpec.getInstance(toLong(input))) == null);
    add("ID of a key to generate", bytes(8), GENERATION,
        input -> Jca.generateKey("AES", Jca.with(Jca.size(256), KeyAttribute.ID, input)));
    addLabels();

    KeyStore store = Jca.store();
    for (String alias : List.of("one", "other")) {
      InputStream stream = new ByteArrayInputStream(certificate);
      store.setCertificateEntry(alias, CertificateFactory.getInstance("X.509").generateCertificate(stream));
    }
    addFile("keystore with a password", write(store, PASSWORD), PASSWORD);
    addFile("keystore without a password", write(store, null), null);
    addFile("keystore whose password is not given", write(store, PASSWORD), null);
    for (int i = 0; i < files.length; i++) {
      addFile("keystore " + i + " of another program", files[i], PASSWORD);
    }
  }

  private void addSearch(KeyAttribute attribute, byte[] valid) {
    add("search by " + attribute, valid, SPEC, input -> Jca.store().getKeys(Jca.map(attribute, input)));
  }

  private void addLabels() throws Exception {
    List<byte[]> valid =
        List.of("label".getBytes(StandardCharsets.UTF_16BE), "\ud83d\udd11".getBytes(StandardCharsets.UTF_16BE));
    KeyAttributesMap value = Jca.map(KeyAttribute.VALUE, new byte[16]);
    add("LABEL of a key to generate", valid, GENERATION,
        input -> Jca.generateKey("AES", Jca.with(Jca.size(256), KeyAttribute.LABEL, text(input))));
    add("LABEL of a key to import", valid, SPEC,
        input -> Jca.secretFactory("AES").generateSecret(Jca.with(value, KeyAttribute.LABEL, text(input))));
    add("LABEL to search by", valid, Set.of(InvalidKeySpecException.class, UnrecoverableKeyException.class),
        input -> Jca.store().getKey(Jca.map(KeyAttribute.LABEL, text(input))));
    add("alias of a keystore", valid, Set.of(UnrecoverableKeyException.class),
        input -> Jca.store().getKey(text(input), null));
  }

  /** Returns any 16-bit units, including halves of surrogate pairs. */
  private static String text(byte[] input) {
    return ByteBuffer.wrap(input).asCharBuffer().toString();
  }

  private static byte[] write(KeyStore store, char[] password) throws Exception {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    store.store(content, password);
    return content.toByteArray();
  }

  private void addFile(String name, byte[] valid, char[] password) {
    add(name, valid, Set.of(IOException.class, CertificateException.class, CertificateParsingException.class),
        input -> {
      KeyStore store = Jca.store();
      store.load(new ByteArrayInputStream(input), password);
      for (String alias : Collections.list(store.aliases())) {
        store.getCertificateChain(alias);
      }
      return null;
    });
  }
}
