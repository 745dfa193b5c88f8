import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.hsmbridge.testing.TestHsm;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;

/** The label of the key in the HSM, and the only version of TLS that the peer allows. */
record Handshake(String label, String protocol) {
  /** So many handshakes are enough for hsmbridge to find a habit. */
  static final int MANY = 30;

  static final Handshake ANY = new Handshake("rsa", "TLSv1.3");

  static {
    // The tests read their keystore files again and again, and nobody guesses the passwords.
    for (String purpose : List.of("mac", "certPbe", "keyPbe")) {
      System.setProperty("keystore.pkcs12." + purpose + "IterationCount", "2");
    }
  }

  /** A use of a library. It returns what the peer has seen, as {@link Peer#describe} does. */
  interface Use {
    String connect(Handshake handshake) throws Exception;
  }

  /** Tries TLS 1.3 and 1.2, with the RSA key. {@link EcKeyTest} has the other keys. */
  static void tryAll(Use use) throws Exception {
    tryWith("rsa", use);
  }

  /** Tries the client even if the server fails, and reports both failures. */
  static void tryBothEnds(Use server, Use client) {
    assertAll(() -> tryAll(server), () -> tryAll(client));
  }

  /** Fails unless the peer has verified the key's certificate, and the HSM has signed. */
  static void tryWith(String label, Use use) throws Exception {
    for (String protocol : List.of("TLSv1.3", "TLSv1.2")) {
      long before = signatures(label);
      assertEquals(protocol + " CN=" + label, use.connect(new Handshake(label, protocol)));
      assertTrue(signatures(label) > before, "The HSM has not signed for " + protocol);
    }
  }

  private static long signatures(String label) {
    return TestHsm.current().operations(label).getOrDefault("sign", 0L);
  }

  /** Returns a keystore file with only this key's chain, so that a key manager has no choice. */
  Path keyStoreFile() throws Exception {
    // Each JVM has its own HSM, and so its own keys.
    Path file = Path.of(label + "-" + ProcessHandle.current().pid() + ".p12");
    if (Files.exists(file)) {
      return file;
    }

    KeyStore all = Application.keyStore();
    KeyStore one = KeyStore.getInstance("CloudHSM");
    one.load(null, null);
    one.setKeyEntry(label, all.getKey(label, null), null, all.getCertificateChain(label));
    try (OutputStream out = Files.newOutputStream(file)) {
      one.store(out, Application.PASSWORD);
    }
    return file;
  }

  /** Returns CloudHSM's keystore with that file. */
  KeyStore keyStore() throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM", Application.HSM);
    try (var file = Files.newInputStream(keyStoreFile())) {
      keys.load(file, Application.PASSWORD);
    }
    return keys;
  }

  KeyManagerFactory keyManagers() throws Exception {
    var keyManagers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keyManagers.init(keyStore(), Application.PASSWORD);
    return keyManagers;
  }
}
