package io.hsmbridge.spi;

import java.nio.charset.StandardCharsets;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.util.Base64;

/**
 * The key of a key entry in a keystore file. A program that opens the file as PKCS12 can read it,
 * but cannot sign with it.
 *
 * @param algorithm that of the certificate's key, or the JDK makes no entry
 * @param pkcs8 in Base64
 */
record KeyStorePlaceholder(String algorithm, String pkcs8) implements PrivateKey {

  /** Each placeholder has these words in place of a number. {@code hsmbridge import} knows them. */
  private static final String WORDS = "hsmbridge: only a placeholder";

  /**
   * Both primes are given as 2. The JDK and BouncyCastle check an RSA signature before they return
   * it, and OpenSSL cannot compute with an even prime. The modulus is sound and has 512 bits, or
   * the key would not load.
   */
  private static final String RSA =
      "MIGPAgEAMA0GCSqGSIb3DQEBAQUABHsweQIBAAJBAP////////////////////////////////////////3e"
          + "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAABB5ECAwEAAQIdaHNtYnJpZGdlOiBvbmx5IGEgcGxhY2Vo"
          + "b2xkZXICAQICAQICAQECAQECAQE=";

  /** The same numbers, as a key of the algorithm RSASSA-PSS. */
  private static final String PSS =
      "MIGNAgEAMAsGCSqGSIb3DQEBCgR7MHkCAQACQQD////////////////////////////////////////93gAA"
          + "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAQeRAgMBAAECHWhzbWJyaWRnZTogb25seSBhIHBsYWNlaG9s"
          + "ZGVyAgECAgECAgEBAgEBAgEB";

  /**
   * On secp112r1, which the JDK knows and does not implement. OpenSSL refuses the public point.
   * BouncyCastle can sign with it: with a key that it refuses, it would not open the file at all.
   */
  private static final String EC =
      "ME4CAQAwEAYHKoZIzj0CAQYFK4EEAAYENzA1AgEBBA5wbGFjZWhvbGRlci4uLqEgAx4AaHNtYnJpZGdlOiBv"
          + "bmx5IGEgcGxhY2Vob2xkZXI=";

  /**
   * For all other algorithms: no signature takes an X25519 key. Every EdDSA key that loads can
   * sign, and BouncyCastle would not open a file with a broken ML-DSA key.
   */
  private static final String X25519 =
      "MC4CAQAwBQYDK2VuBCIEIGhzbWJyaWRnZTogb25seSBhIHBsYWNlaG9sZGVyICAg";

  /** Returns the placeholder for the private half of a key. */
  static KeyStorePlaceholder of(PublicKey key) {
    String algorithm = key.getAlgorithm();
    if (key instanceof RSAPublicKey) {
      return new KeyStorePlaceholder(algorithm, algorithm.equals("RSASSA-PSS") ? PSS : RSA);
    }
    return new KeyStorePlaceholder(algorithm, key instanceof ECPublicKey ? EC : X25519);
  }

  /** Returns whether a key that was read from a file is a placeholder. */
  static boolean isOne(Key key) {
    return new String(key.getEncoded(), StandardCharsets.ISO_8859_1).contains(WORDS);
  }

  @Override
  public String getAlgorithm() {
    return algorithm;
  }

  @Override
  public String getFormat() {
    return "PKCS#8";
  }

  @Override
  public byte[] getEncoded() {
    return Base64.getDecoder().decode(pkcs8);
  }
}
