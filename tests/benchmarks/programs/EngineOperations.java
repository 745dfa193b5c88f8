package io.hsmbridge.speed;

import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.engine.Method;
import io.hsmbridge.engine.Parameters;
import io.hsmbridge.locate.Locator;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/** Operations without JCA: calls of the engine, in this process or through a daemon. */
final class EngineOperations {

  private static final byte[] P256 = {6, 8, 42, (byte) 0x86, 72, (byte) 0xce, 61, 3, 1, 7};
  private static final int TAG_BITS = 128;
  private static final int DIGEST = 32;
  private static final int DIGEST_INFO = 51; // of SHA-256, for PKCS#1 v1.5
  private static final int IV = 16;

  /**
   * Keys by generation mechanism. They are reused, because loading a new key would add to the
   * measured time.
   */
  private final Map<Long, Long> keys = new HashMap<>();

  private Engine engine;

  Operation create(String operation, int size) throws Exception {
    if (engine == null) {
      Engine opened = Locator.find(null, null).engine();
      opened.login(
          System.getenv("HSM_USER"),
          System.getenv("HSM_PASSWORD").getBytes(StandardCharsets.UTF_8));
      engine = opened;
    }

    return switch (operation) {
      case "p256-sign" ->
          sign(
              pair(Mechanisms.EC_KEY_PAIR_GEN, Attributes.EC_PARAMS, P256),
              Mechanisms.ECDSA,
              DIGEST);
      case "rsa2048-sign" ->
          sign(
              pair(Mechanisms.RSA_PKCS_KEY_PAIR_GEN, Attributes.MODULUS_BITS, 2048L),
              Mechanisms.RSA_PKCS,
              DIGEST_INFO);
      case "hmac-sha256" ->
          sign(secret(Mechanisms.GENERIC_SECRET_KEY_GEN), Mechanisms.SHA256_HMAC, size);
      case "aes256-gcm" -> gcm(size);
      case "aes256-cbc" -> stream(Mechanisms.AES_CBC, size);
      case "aes256-ctr" -> stream(Mechanisms.AES_CTR, size);
      default -> throw new IllegalArgumentException("There is no profile of " + operation + ".");
    };
  }

  private Operation sign(long key, long mechanism, int size) {
    byte[] data = new byte[size];
    return () -> engine.sign(key, mechanism, null, data);
  }

  private Operation gcm(int size) {
    long key = secret(Mechanisms.AES_KEY_GEN);
    byte[] parameter = Parameters.gcm(new byte[0], new byte[0], TAG_BITS);
    byte[] plaintext = new byte[size];
    return () -> engine.encrypt(key, Mechanisms.CLOUDHSM_AES_GCM, parameter, plaintext);
  }

  private Operation stream(long mechanism, int size) {
    long key = secret(Mechanisms.AES_KEY_GEN);
    byte[] parameter = Parameters.iv(new byte[IV]);
    byte[] plaintext = new byte[JcaOperations.BUFFER];
    byte[] ciphertext = new byte[plaintext.length];
    return () -> {
      for (int left = size; left > 0; left -= plaintext.length) {
        ByteBuffer piece = ByteBuffer.wrap(plaintext, 0, Math.min(left, plaintext.length));
        engine.process(
            Method.ENCRYPT, key, mechanism, parameter, piece, null, ByteBuffer.wrap(ciphertext));
      }
    };
  }

  private long pair(long mechanism, String attribute, Object value) {
    return keys.computeIfAbsent(
        mechanism, by -> engine.generateKeyPair(by, Map.of(attribute, value), Map.of())[1]);
  }

  private long secret(long mechanism) {
    return keys.computeIfAbsent(
        mechanism, by -> engine.generateKey(by, Map.of(Attributes.VALUE_LEN, 32L)));
  }
}
