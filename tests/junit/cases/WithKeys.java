import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import io.hsmbridge.junit.CloudHsmTest;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Applications that expect their keys and files to exist. test_keys.py has their file. */
class WithKeys {

  static Provider cloudHsm() throws Exception {
    if (Security.getProvider("CloudHSM") == null) {
      Security.addProvider(new CloudHsmProvider());
    }
    return Security.getProvider("CloudHSM");
  }

  static KeyStore load(KeyStore store, String file, String password) throws Exception {
    try (InputStream stream = Files.newInputStream(Path.of(file))) {
      store.load(stream, password.toCharArray());
    }
    return store;
  }

  static KeyStore keystore(String file, String password) throws Exception {
    return load(KeyStore.getInstance("CloudHSM", cloudHsm()), file, password);
  }

  static KeyStore token(String configuration) throws Exception {
    Provider provider = Security.getProvider("SunPKCS11").configure(configuration);
    KeyStore keys = KeyStore.getInstance("PKCS11", provider);
    keys.load(null, "orders:test-password".toCharArray());
    return keys;
  }

  static KeyStore token() throws Exception {
    return token(System.getProperty("hsmbridge.sunpkcs11.config"));
  }

  /** Signs in the HSM, and has the JDK verify that with the certificate. */
  static void assertSigns(KeyStore keys, String alias) throws Exception {
    PrivateKey key = (PrivateKey) keys.getKey(alias, null);
    String algorithm = key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
    Signature signer = Signature.getInstance(algorithm, keys.getProvider());
    signer.initSign(key);
    signer.update(alias.getBytes());

    Signature verifier = Signature.getInstance(algorithm);
    verifier.initVerify(keys.getCertificate(alias));
    verifier.update(alias.getBytes());
    assertTrue(verifier.verify(signer.sign()));
  }

  static void assertServesTls(KeyStore keys, String suite) throws Exception {
    KeyManagerFactory identity = KeyManagerFactory.getInstance("SunX509");
    identity.init(keys, null);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(load(KeyStore.getInstance("JKS"), System.getProperty("hsmbridge.truststore"), "any"));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(identity.getKeyManagers(), trust.getTrustManagers(), null);

    InetAddress loopback = InetAddress.getByName("localhost");
    try (ServerSocket server = context.getServerSocketFactory().createServerSocket(0, 1, loopback);
        SSLSocket client = (SSLSocket) context.getSocketFactory().createSocket("localhost", server.getLocalPort());
        Socket accepted = server.accept()) {
      FutureTask<Integer> received = new FutureTask<>(() -> accepted.getInputStream().read());
      new Thread(received).start();

      SSLParameters parameters = new SSLParameters(new String[] {suite});
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      client.setSSLParameters(parameters);
      client.getOutputStream().write(7);
      assertEquals(7, received.get());
    }
  }

  static class OnJce {
    static final String KEYSTORE = System.getProperty("hsmbridge.keystore");

    @ParameterizedTest
    @ValueSource(strings = {"receipts", "invoices"})
    void signs(String alias) throws Exception {
      assertSigns(keystore(KEYSTORE, "changeit"), alias);
    }

    @Test
    void needsThePassword() {
      assertThrows(IOException.class, () -> keystore(KEYSTORE, "another"));
    }
  }

  static class OnSunPkcs11 {
    @Test
    void signs() throws Exception {
      KeyStore keys = token();

      assertEquals(Set.of("receipts", "invoices", "data"), Set.copyOf(Collections.list(keys.aliases())));
      assertEquals(2, keys.getCertificateChain("receipts").length);
      assertSigns(keys, "receipts");
      assertSigns(keys, "invoices");
    }
  }

  static class WithTheManualsAttributes {
    @ParameterizedTest
    @CsvSource({"RSA, 2048, SHA256withRSA, invoices", "EC, 256, SHA256withECDSA, receipts"})
    void generatesAndVerifies(String type, int bits, String algorithm, String alias) throws Exception {
      KeyStore keys = token("manual.cfg");
      KeyPairGenerator generator = KeyPairGenerator.getInstance(type, keys.getProvider());
      generator.initialize(bits);
      KeyPair declared = new KeyPair(keys.getCertificate(alias).getPublicKey(), (PrivateKey) keys.getKey(alias, null));

      for (KeyPair pair : List.of(generator.generateKeyPair(), declared)) {
        Signature signature = Signature.getInstance(algorithm, keys.getProvider());
        signature.initSign(pair.getPrivate());
        signature.update(alias.getBytes());
        byte[] signed = signature.sign();

        signature.initVerify(pair.getPublic());
        signature.update(alias.getBytes());
        assertTrue(signature.verify(signed));
      }
    }
  }

  static class Serving {
    @ParameterizedTest
    @CsvSource({"TLS_AES_128_GCM_SHA256", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"})
    void fromTheKeystoreFile(String suite) throws Exception {
      assertServesTls(keystore(System.getProperty("hsmbridge.keystore"), "changeit"), suite);
    }

    @ParameterizedTest
    @CsvSource({"TLS_AES_128_GCM_SHA256", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"})
    void throughSunPkcs11(String suite) throws Exception {
      KeyStore keys = token();
      Security.addProvider(keys.getProvider());
      try {
        assertServesTls(keys, suite);
      } finally {
        Security.removeProvider(keys.getProvider().getName());
      }
    }
  }

  static class AtChosenPaths {
    @Test
    void signs() throws Exception {
      assertEquals(Path.of("chosen/keys.p12").toAbsolutePath().toString(), System.getProperty("hsmbridge.keystore"));
      assertSigns(keystore("chosen/keys.p12", "changeit"), "receipts");
      assertSigns(token("--name=Own\nlibrary=" + Path.of("chosen/library.so").toAbsolutePath()), "receipts");
    }
  }

  @CloudHsmTest(hsms = 3)
  static class OnAnotherCluster {
    @Test
    void hasTheSameKeysAndItsOwnFiles() throws Exception {
      assertNotEquals(OnJce.KEYSTORE, System.getProperty("hsmbridge.keystore"));
      assertSigns(keystore("chosen/keys.p12", "changeit"), "receipts");
      assertSigns(token(), "receipts");
    }
  }

  static class ReadingForEachSignature {
    @Test
    void signs() throws Exception {
      KeyStore keys = token();
      Signature signer = Signature.getInstance("SHA256withECDSA", keys.getProvider());
      signer.initSign((PrivateKey) keys.getKey("receipts", null));
      for (int count = 0; count < 50; count++) {
        keys.load(null, "orders:test-password".toCharArray());
        signer.update(keys.getCertificate("receipts").getEncoded());
        signer.sign();
      }
    }
  }

  static class WithoutCertificates {
    @Test
    void seesOnlySecretKeys() throws Exception {
      assertEquals(List.of("data"), Collections.list(token().aliases()));
    }
  }

  static class OfTheTwin {
    @Test
    void findsItsKey() throws Exception {
      KeyStore keys = KeyStore.getInstance("CloudHSM", cloudHsm());
      keys.load(null, null);
      assertNotNull(keys.getKey("legacy", null));
    }
  }

  @CloudHsmTest(twin = "production", hsms = 3)
  static class OfTheAnnotationsTwin extends OfTheTwin {}

  static class InTheTemporaryFolder {
    @Test
    void hasItsFiles() {
      String folder = System.getProperty("java.io.tmpdir");
      assertTrue(System.getProperty("hsmbridge.keystore").startsWith(folder));
      assertTrue(System.getProperty("hsmbridge.pkcs11.library").startsWith(folder));
    }
  }
}
