import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.Mechanisms;
import io.hsmbridge.engine.Parameters;
import io.hsmbridge.key.MldsaSet;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Every argument of the engine that has bytes or a number, without the checks of the JCA classes before it. */
final class EngineTargets extends Targets {

  private static final Set<Class<?>> REFUSALS = Set.of(HsmException.class);
  private static final byte[] EMPTY = new byte[0];
  private static final Map<String, Object> SIZE = Map.of(Attributes.VALUE_LEN, 32L);
  private static final Map<String, Object> AES_256 = with(SIZE, Attributes.KEY_TYPE, Attributes.TYPE_AES);
  private static final Map<String, Object> GENERIC = Map.of(Attributes.KEY_TYPE, Attributes.TYPE_GENERIC_SECRET);
  private static final Map<String, Object> SECRET_VALUE =
      Map.of(Attributes.CLASS, Attributes.CLASS_SECRET_KEY, Attributes.VALUE, new byte[16]);

  private final Engine engine;
  private final long aesKey;
  private final long genericKey;
  private final long[] rsaPair;
  private final long[] ecPair;
  private final byte[] peer;

  /** The engine is a session of its own, logged in, so it needs its own keys. */
  EngineTargets(KeyStock stock, Engine engine) {
    super(stock);
    this.engine = engine;
    aesKey = engine.generateKey(Mechanisms.AES_KEY_GEN, with(SIZE, Attributes.DERIVE, true));
    genericKey = engine.generateKey(Mechanisms.GENERIC_SECRET_KEY_GEN, with(SIZE, Attributes.DERIVE, true));
    rsaPair =
        engine.generateKeyPair(Mechanisms.RSA_PKCS_KEY_PAIR_GEN, Map.of(Attributes.MODULUS_BITS, 2048L), Map.of());
    Map<String, Object> curve = Map.of(Attributes.EC_PARAMS, EcParams.EC_CURVE_PRIME256);
    ecPair = engine.generateKeyPair(Mechanisms.EC_KEY_PAIR_GEN, curve, Map.of(Attributes.DERIVE, true));
    peer = ec.own().getPublic().getEncoded();
    addCiphers();
    addSignatures();
    addWraps();
    addDerivations();
    addTemplates();
    addNumbers();
  }

  private void addCiphers() {
    long[] aesKeys = {aesKey, aesKey};
    long desedeKey = engine.generateKey(Mechanisms.DES3_KEY_GEN, Map.of());
    long[] desedeKeys = {desedeKey, desedeKey};
    addCiphers(aesKeys, Parameters.iv(bytes(16)), Mechanisms.AES_CBC, Mechanisms.AES_CBC_PAD, Mechanisms.AES_CTR);
    addCiphers(aesKeys, null, Mechanisms.AES_ECB, Mechanisms.AES_ECB_PAD);
    addCiphers(aesKeys, Parameters.gcm(bytes(12), bytes(9), 128), Mechanisms.AES_GCM);
    addCiphers(aesKeys, Parameters.gcm(EMPTY, bytes(9), 128), Mechanisms.CLOUDHSM_AES_GCM);
    addCiphers(desedeKeys, Parameters.iv(bytes(8)), Mechanisms.DES3_CBC, Mechanisms.DES3_CBC_PAD);
    addCiphers(desedeKeys, null, Mechanisms.DES3_ECB, Mechanisms.DES3_ECB_PAD);
    addCiphers(rsaPair, null, Mechanisms.RSA_PKCS, Mechanisms.RSA_X_509);
    addCiphers(rsaPair, Parameters.oaep(Mechanisms.SHA256, Mechanisms.SHA256, bytes(5)), Mechanisms.RSA_PKCS_OAEP);
  }

  private void addCiphers(long[] keys, byte[] parameter, long... mechanisms) {
    byte[] data = bytes(keys == rsaPair ? 256 : 32);
    for (long id : mechanisms) {
      add("plaintext", id, data, input -> engine.encrypt(keys[0], id, parameter, input));
      add("ciphertext", id, data, input -> engine.decrypt(keys[1], id, parameter, input));
      add("parameter to encrypt", id, parameter, input -> engine.encrypt(keys[0], id, input, data));
      add("parameter to decrypt", id, parameter, input -> engine.decrypt(keys[1], id, input, data));
    }
  }

  private void addSignatures() {
    Map<String, Object> curve = Map.of(Attributes.EC_PARAMS, EcParams.EC_CURVE_ED25519);
    long[] edwards = engine.generateKeyPair(Mechanisms.EC_EDWARDS_KEY_PAIR_GEN, curve, Map.of());
    Map<String, Object> set = Map.of(Attributes.PARAMETER_SET, MldsaSet.ML_DSA_44.number);
    long[] mldsaPair = engine.generateKeyPair(Mechanisms.ML_DSA_KEY_PAIR_GEN, set, Map.of());
    addSignature(Mechanisms.RSA_PKCS, rsaPair, null, 51);
    addSignature(Mechanisms.RSA_PKCS_PSS, rsaPair, Parameters.pss(Mechanisms.SHA256, Mechanisms.SHA256, 32), 32);
    addSignature(Mechanisms.ECDSA, ecPair, null, 32);
    addSignature(Mechanisms.EDDSA, edwards, Parameters.eddsa(false), 40);
    addSignature(Mechanisms.EDDSA, edwards, Parameters.eddsa(true), 64);
    addSignature(Mechanisms.ML_DSA, mldsaPair, null, 40);
    addSignature(Mechanisms.ML_DSA_EXTERNAL_MU, mldsaPair, null, 64);
    addSignature(Mechanisms.AES_CMAC, new long[] {aesKey, aesKey}, null, 40);
    for (long hmac : new long[] {Mechanisms.SHA_1_HMAC, Mechanisms.SHA256_HMAC, Mechanisms.SHA512_HMAC}) {
      addSignature(hmac, new long[] {genericKey, genericKey}, null, 40);
    }
  }

  private void addSignature(long id, long[] keys, byte[] parameter, int length) {
    byte[] data = bytes(length);
    byte[] signed = engine.sign(keys[1], id, parameter, data);
    add("data of " + length + " bytes", id, data, input -> engine.sign(keys[1], id, parameter, input));
    add("parameter to sign " + length + " bytes", id, parameter, input -> engine.sign(keys[1], id, input, data));
    add("parameter to verify " + length + " bytes", id, parameter, input -> verifies(keys[0], id, input, data, signed));
    addAuthenticated(name("signature of " + length + " bytes", id), signed, REFUSALS,
        input -> verifies(keys[0], id, parameter, data, input));
  }

  private boolean verifies(long key, long mechanism, byte[] parameter, byte[] data, byte[] signed) {
    engine.verify(key, mechanism, parameter, data, signed);
    return true;
  }

  private void addWraps() {
    addWrap(Mechanisms.CLOUDHSM_AES_KEY_WRAP_NO_PAD, aesKey, aesKey, null);
    addWrap(Mechanisms.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, aesKey, aesKey, null);
    addWrap(Mechanisms.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, aesKey, aesKey, null);
    long hash = Mechanisms.SHA256;
    addWrap(Mechanisms.RSA_PKCS_OAEP, rsaPair[0], rsaPair[1], Parameters.oaep(hash, hash, EMPTY));
    addWrap(Mechanisms.RSA_AES_KEY_WRAP, rsaPair[0], rsaPair[1], Parameters.rsaAesKeyWrap(256, hash, hash, EMPTY));
  }

  private void addWrap(long id, long wrapping, long unwrapping, byte[] parameter) {
    byte[] wrapped = engine.wrap(wrapping, id, parameter, aesKey);
    Map<String, Object> template = with(GENERIC, Attributes.CLASS, Attributes.CLASS_SECRET_KEY);
    add("parameter to wrap", id, parameter, input -> engine.wrap(wrapping, id, input, aesKey));
    add("parameter to unwrap", id, parameter, input -> engine.unwrap(unwrapping, id, input, wrapped, template));
    add("wrapped key", id, wrapped, input -> engine.unwrap(unwrapping, id, parameter, input, template));
  }

  private void addDerivations() {
    for (long kdf : new long[] {Mechanisms.KDF_NULL, Mechanisms.KDF_SHA1, Mechanisms.KDF_SHA512}) {
      addDerivation("KDF " + kdf, ecPair[1], Mechanisms.ECDH1_DERIVE, Parameters.ecdh(kdf, bytes(9), peer));
    }
    addDerivation("CMAC", aesKey, Mechanisms.SP800_108_COUNTER_KDF,
        Parameters.counterKdf(8, bytes(4), bytes(9)), Parameters.counterKdf(32, peer, peer));
    addDerivation("HMAC", genericKey, Mechanisms.CLOUDHSM_SP800_108_COUNTER_KDF,
        Parameters.labelledKdf(Mechanisms.SHA256_HMAC, 32, 32, bytes(4), bytes(9)),
        Parameters.labelledKdf(Mechanisms.SHA512_HMAC, 16, 64, peer, peer));
    addDerivation("HKDF", genericKey, Mechanisms.HKDF_DERIVE, Parameters.hkdf(Mechanisms.SHA256, bytes(4), bytes(9)));
  }

  private void addDerivation(String kdf, long base, long id, byte[]... parameters) {
    add(name("parameter with " + kdf, id), List.of(parameters), input -> engine.derive(base, id, input, AES_256));
  }

  private void addTemplates() {
    Map<String, Object> secretKey = with(SECRET_VALUE, Attributes.KEY_TYPE, Attributes.TYPE_AES);
    Map<String, Object> publicKey = Map.of(Attributes.CLASS, Attributes.CLASS_PUBLIC_KEY,
        Attributes.KEY_TYPE, Attributes.TYPE_EC, Attributes.PUBLIC_KEY_INFO, peer);
    List<byte[]> ofSecret = List.of(new byte[16], EcParams.EC_CURVE_PRIME256);
    List<byte[]> ofPublic = List.of(peer, EcParams.EC_CURVE_PRIME256);

    for (String name : List.of(Attributes.ID, Attributes.EC_PARAMS, Attributes.EC_POINT, Attributes.MODULUS,
        Attributes.PUBLIC_EXPONENT, Attributes.VALUE, Attributes.PRIVATE_KEY_INFO, Attributes.PUBLIC_KEY_INFO,
        Attributes.LABEL, Attributes.TOKEN, Attributes.KEY_TYPE, Attributes.CLASS, Attributes.VALUE_LEN)) {
      add("secret key to import with " + name, ofSecret, input -> engine.importKey(with(secretKey, name, input)));
      add("public key to import with " + name, ofPublic, input -> engine.importKey(with(publicKey, name, input)));
      add("search by " + name, ofPublic, input -> engine.find(Map.of(name, input)));
      add("key to generate with " + name, ofSecret,
          input -> engine.generateKey(Mechanisms.AES_KEY_GEN, with(SIZE, name, input)));
      add("change of " + name, ofSecret, input -> {
        engine.setAttributes(genericKey, Map.of(name, input));
        return null;
      });
    }

    add("name of an attribute", List.of("LABEL".getBytes(), "VALUE_LEN".getBytes()),
        input -> engine.find(Map.of(new String(input, StandardCharsets.ISO_8859_1), "text")));
  }

  private void addNumbers() {
    List<byte[]> valid = Stream.of(1L, Attributes.TYPE_AES, 32L, Mechanisms.AES_GCM).map(Targets::longBytes).toList();
    byte[] ecdh = Parameters.ecdh(Mechanisms.KDF_SHA256, EMPTY, peer);
    byte[] hkdf = Parameters.hkdf(Mechanisms.SHA256, EMPTY, EMPTY);
    byte[] counter = Parameters.counterKdf(8, EMPTY, EMPTY);

    for (String name : List.of(Attributes.VALUE_LEN, Attributes.KEY_TYPE, Attributes.CLASS, Attributes.MODULUS_BITS,
        Attributes.PARAMETER_SET, Attributes.TOKEN, Attributes.LABEL, Attributes.CREATED)) {
      add("key to generate with number " + name, valid,
          input -> engine.generateKey(Mechanisms.GENERIC_SECRET_KEY_GEN, with(SIZE, name, toLong(input))));
      add("key of ECDH with number " + name, valid,
          input -> engine.derive(ecPair[1], Mechanisms.ECDH1_DERIVE, ecdh, with(GENERIC, name, toLong(input))));
      add("key of HKDF with number " + name, valid,
          input -> engine.derive(genericKey, Mechanisms.HKDF_DERIVE, hkdf, with(GENERIC, name, toLong(input))));
      add("key of the counter KDF with number " + name, valid,
          input ->
              engine.derive(aesKey, Mechanisms.SP800_108_COUNTER_KDF, counter, with(AES_256, name, toLong(input))));
      add("key to import with number " + name, valid,
          input -> engine.importKey(with(SECRET_VALUE, name, toLong(input))));
      add("search by number " + name, valid, input -> engine.find(Map.of(name, toLong(input))));
    }

    add("count of random bytes", List.of(longBytes(1), longBytes(1 << 20)),
        input -> engine.random((int) toLong(input)));
    add("handle of a key", valid, input -> engine.attributes(toLong(input)));
    add("mechanism to sign with", valid, input -> engine.sign(genericKey, toLong(input), null, new byte[32]));
    add("mechanism to encrypt with", valid, input -> engine.encrypt(aesKey, toLong(input), null, new byte[32]));
    add("mechanism to wrap with", valid, input -> engine.wrap(aesKey, toLong(input), null, genericKey));
    add("mechanism to derive with", valid, input -> engine.derive(aesKey, toLong(input), counter, AES_256));
    add("mechanism to generate with", valid, input -> engine.generateKey(toLong(input), AES_256));
  }

  private static Map<String, Object> with(Map<String, Object> template, String name, Object value) {
    Map<String, Object> changed = new HashMap<>(template);
    changed.put(name, value);
    return changed;
  }

  private static String name(String argument, long mechanism) {
    return String.format("%s, mechanism 0x%x", argument, mechanism);
  }

  /** If the valid argument is null, the mutations start from four zeros. */
  private void add(String argument, long mechanism, byte[] valid, Attempt attempt) {
    add(name(argument, mechanism), List.of(valid == null ? new byte[4] : valid), attempt);
  }

  /** A Long as the attempt's result is the handle of a new key, which is destroyed. */
  private void add(String name, List<byte[]> valid, Attempt attempt) {
    add("engine: " + name, valid, REFUSALS, input -> {
      if (attempt.run(input) instanceof Long handle) {
        engine.destroy(handle);
      }
      return null;
    });
  }
}
