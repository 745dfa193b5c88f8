package io.hsmbridge.engine;

import io.hsmbridge.quorum.Approval;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * One session with one HSM. This is the whole border between Java and the engine: what is not here does not cross it.
 * Operations travel as messages; docs/protocol.md has their table.
 *
 * <p>Keys are named by handle. Attribute maps hold PKCS#11 attribute names without the {@code CKA_} prefix (see {@link
 * Attributes}) and values of four Java types: {@code Boolean}, {@code Long}, {@code String} and {@code byte[]} (big
 * integers as unsigned big-endian bytes). Mechanisms are PKCS#11 {@code CKM_} numbers (see {@link Mechanisms}); their
 * parameters are what {@link Parameters} makes, or null. Every decision about what is allowed is made behind this
 * class; subclasses are safe for use by many threads.
 *
 * <p>Every method throws {@link HsmException} with a PKCS#11 return code when the engine refuses.
 */
public abstract class Engine {

  /**
   * The most bytes that one call takes or returns as data, signature, wrapped key or random bytes; more is refused with
   * {@code DATA_LEN_RANGE}. Callers give longer data in pieces where the mechanism allows it.
   */
  public static final int MOST_DATA = 1_044_480;

  /** Refuses an argument that is longer than {@link #MOST_DATA}. */
  public static void requireLength(int length) {
    if (length > MOST_DATA) {
      throw new HsmException(
          ReturnCodes.DATA_LEN_RANGE,
          "One operation takes at most " + MOST_DATA + " bytes, not " + length
              + ". Give longer data in pieces, or hash it first.");
    }
  }

  /** Carries out one operation, with as many arguments as its method takes, and reads the result. */
  protected abstract <T> T call(Method method, MessageReader.Result<T> result, Object... arguments);

  /**
   * Signs, verifies, encrypts or decrypts, as the methods of these names do.
   *
   * @param data all that remains in the buffer; its position does not change
   * @param signature to verify; null for the other methods
   * @param place has room for the result, and may share its memory with the data, which is read first; null for a new
   *     buffer of its length
   * @return the buffer that has the result
   */
  public ByteBuffer process(
      Method method,
      long key,
      long mechanism,
      byte[] parameter,
      ByteBuffer data,
      byte[] signature,
      ByteBuffer place) {
    if (method == Method.VERIFY) {
      call(method, MessageReader::nil, key, mechanism, parameter, data, signature);
      return place;
    }
    byte[] result = call(method, MessageReader::bytes, key, mechanism, parameter, data);
    if (place == null) {
      return ByteBuffer.wrap(result);
    }
    place.put(result);
    Arrays.fill(result, (byte) 0);
    return place;
  }

  /**
   * Signs, or computes a message authentication code, in one call; ECDSA comes as DER (RFC 3279). The data are a digest
   * for ECDSA, RSA PSS and prehashed EdDSA; a DigestInfo or at most (modulus bytes - 11) bytes for RSA PKCS#1 v1.5; the
   * message for EdDSA, ML-DSA, HMAC and CMAC; the 64 bytes of mu for external-mu ML-DSA.
   */
  public byte[] sign(long key, long mechanism, byte[] parameter, byte[] data) {
    return process(Method.SIGN, key, mechanism, parameter, ByteBuffer.wrap(data), null, null).array();
  }

  /** Verifies in one call; returns only if the signature is right. */
  public void verify(long key, long mechanism, byte[] parameter, byte[] data, byte[] signature) {
    process(Method.VERIFY, key, mechanism, parameter, ByteBuffer.wrap(data), signature, null);
  }

  /**
   * Encrypts in one call. Block modes take whole blocks, except those that pad; longer data may be given in pieces if
   * the caller carries the IV or counter forward.
   *
   * @return ciphertext; for {@code CLOUDHSM_AES_GCM} the 12-byte IV that the HSM made, ciphertext, 16-byte tag
   */
  public byte[] encrypt(long key, long mechanism, byte[] parameter, byte[] data) {
    return process(Method.ENCRYPT, key, mechanism, parameter, ByteBuffer.wrap(data), null, null).array();
  }

  /** Decrypts in one call; {@code AES_GCM} has the IV in its parameter, and the tag at the end of the data. */
  public byte[] decrypt(long key, long mechanism, byte[] parameter, byte[] data) {
    return process(Method.DECRYPT, key, mechanism, parameter, ByteBuffer.wrap(data), null, null).array();
  }

  /**
   * Returns the engine's {@code VERSION}, the {@code HOME} it serves and its {@code MODE} ({@code fips} or
   * {@code non-fips}), all as strings; needs no login.
   */
  public Map<String, Object> info() {
    return call(Method.INFO, MessageReader::template);
  }

  /** Logs a crypto user in for this session, with the password in UTF-8; the caller wipes it afterwards. */
  public void login(String user, byte[] password) {
    call(Method.LOGIN, MessageReader::nil, user, password);
  }

  /**
   * Says where the login comes from, for an engine that logs in again when it connects again. If the login is refused
   * then, it is read once more.
   *
   * @param source hands over user and password, or nothing; must not refer to whoever holds the engine
   */
  public void readLoginFrom(Consumer<BiConsumer<String, byte[]>> source) {}

  /** Ends the login and destroys the session's keys; token keys stay. */
  public void logout() {
    call(Method.LOGOUT, MessageReader::nil);
  }

  /** Ends the session and destroys its session keys; closing twice does nothing. */
  public void close() {
    call(Method.CLOSE, MessageReader::nil);
  }

  /** Generates a secret key; the engine adds its defaults to the attributes. */
  public long generateKey(long mechanism, Map<String, Object> template) {
    return call(Method.GENERATE_KEY, MessageReader::number, mechanism, template);
  }

  /**
   * Generates a key pair, and returns the handles of the public and the private key. The public template has
   * {@code MODULUS_BITS} or {@code EC_PARAMS}.
   */
  public long[] generateKeyPair(
      long mechanism, Map<String, Object> publicTemplate, Map<String, Object> privateTemplate) {
    return call(Method.GENERATE_KEY_PAIR, MessageReader::pair, mechanism, publicTemplate, privateTemplate);
  }

  /** Refuses a size, curve or parameter set in the template of a secret or public key that is to be generated. */
  public void checkGeneration(long mechanism, Map<String, Object> template) {
    call(Method.CHECK_GENERATION, MessageReader::nil, mechanism, template);
  }

  /**
   * Imports a key made elsewhere. The template has {@code CLASS}, {@code KEY_TYPE} and the value:
   * {@code PRIVATE_KEY_INFO} (PKCS#8 DER), {@code PUBLIC_KEY_INFO} (SubjectPublicKeyInfo DER) or a secret key's
   * {@code VALUE}.
   */
  public long importKey(Map<String, Object> template) {
    return call(Method.IMPORT_KEY, MessageReader::number, template);
  }

  /**
   * Imports a software key as a session key, for an operation that was given it. The engine takes private and secret
   * keys only while implicit import is on.
   */
  public long importForUse(Map<String, Object> template) {
    return call(Method.IMPORT_FOR_USE, MessageReader::number, template);
  }

  /** Returns the handles, in ascending order, of the keys that this session may see and that have all attributes. */
  public long[] find(Map<String, Object> template) {
    return call(Method.FIND, MessageReader::numbers, template);
  }

  /** Returns a text that differs after each change of the keys that this session may see. */
  public String revision() {
    return call(Method.REVISION, MessageReader::text);
  }

  /**
   * Returns the next labels of the private and secret keys that this session may see, each once; none at the end.
   * {@code after} is the last label of the previous call, or empty to begin.
   */
  public String[] labels(String after) {
    return call(Method.LABELS, MessageReader::texts, after);
  }

  /** Reads a key's attributes; secret values are never among them. */
  public Map<String, Object> attributes(long key) {
    return call(Method.ATTRIBUTES, MessageReader::template, key);
  }

  /** Changes attributes in one transaction; {@code TOKEN} from false to true makes a session key persistent. */
  public void setAttributes(long key, Map<String, Object> template) {
    call(Method.SET_ATTRIBUTES, MessageReader::nil, key, template);
  }

  public void destroy(long key) {
    call(Method.DESTROY, MessageReader::nil, key);
  }

  /**
   * Returns a private or secret key in clear. The engine does so only for its owner, while clear extraction is switched
   * on, and for a key with {@code EXTRACTABLE} true and {@code WRAP_WITH_TRUSTED} false.
   *
   * @return PKCS#8 DER of a private key, the bytes of a secret key; the caller wipes them
   */
  public byte[] export(long key) {
    return call(Method.EXPORT, MessageReader::bytes, key);
  }

  public byte[] random(int count) {
    return call(Method.RANDOM, MessageReader::bytes, count);
  }

  /**
   * Makes a token for an operation that needs approvals. It replaces the user's last one for the same service and key,
   * and is good for one operation of this login.
   *
   * @param service what it is for: {@code key-usage} to sign, {@code key-management}, {@code registration}
   * @param key the handle of a key with quorum values; 0 for a service that is for no key
   * @return the approval data, whose SHA-256 digest approvers sign
   */
  public byte[] generateToken(String service, long key) {
    return call(Method.GENERATE_TOKEN, MessageReader::bytes, service, orNull(key));
  }

  /**
   * Describes the user's token for a service and a key: the number of approvals {@code REQUIRED}, and that it
   * {@code EXPIRES_IN} so many seconds, both as Long.
   */
  public Map<String, Object> tokenInfo(String service, long key) {
    return call(Method.TOKEN_INFO, MessageReader::template, service, orNull(key));
  }

  /** Signs with a key that needs approvals, and uses up the approval's token for {@code key-usage} of that key. */
  public byte[] signApproved(long key, long mechanism, byte[] parameter, byte[] data, Approval approval) {
    List<?> signatures =
        approval.signatures().stream().map(one -> Arrays.asList(one.username(), one.role(), one.signature())).toList();
    byte[] token = approval.approvalData();
    return call(Method.SIGN_APPROVED, MessageReader::bytes, key, mechanism, parameter, data, token, signatures);
  }

  /**
   * Encrypts a private key, as PKCS#8 DER, or a secret key with a public or secret key that has {@code WRAP}.
   * {@code CLOUDHSM_AES_GCM} returns it as {@link #encrypt} does.
   */
  public byte[] wrap(long wrappingKey, long mechanism, byte[] parameter, long key) {
    return call(Method.WRAP, MessageReader::bytes, wrappingKey, mechanism, parameter, key);
  }

  /**
   * Decrypts a key into the HSM.
   *
   * @param unwrappingKey the handle of a private or secret key with {@code UNWRAP}
   * @param wrapped as {@link #wrap} returns it; for {@code AES_GCM} without the IV
   * @param template {@code CLASS} and {@code KEY_TYPE} of the new key, and the attributes that the caller sets
   */
  public long unwrap(
      long unwrappingKey, long mechanism, byte[] parameter, byte[] wrapped, Map<String, Object> template) {
    return call(Method.UNWRAP, MessageReader::number, unwrappingKey, mechanism, parameter, wrapped, template);
  }

  /**
   * Derives a secret key from a key.
   *
   * @param baseKey the handle of a private or secret key with {@code DERIVE}
   * @param template {@code KEY_TYPE} and {@code VALUE_LEN} of the new key, and the attributes that the caller sets;
   *     {@code ECDH1_DERIVE} without a KDF gives the whole shared secret if {@code VALUE_LEN} is absent
   */
  public long derive(long baseKey, long mechanism, byte[] parameter, Map<String, Object> template) {
    return call(Method.DERIVE, MessageReader::number, baseKey, mechanism, parameter, template);
  }

  /**
   * Derives a secret and returns it in clear, if the HSM allows that: for {@code ECDH1_DERIVE} without a KDF there is a
   * switch, for everything else clear extraction must be on.
   */
  public byte[] deriveValue(long baseKey, long mechanism, byte[] parameter, Map<String, Object> template) {
    return call(Method.DERIVE_VALUE, MessageReader::bytes, baseKey, mechanism, parameter, template);
  }

  /** Returns how much is refused as with AWS: {@code false}, {@code true} or {@code limits}. */
  public String strictness() {
    return call(Method.STRICTNESS, MessageReader::text);
  }

  /** Records that the program uses what AWS lacks; the strict mode may refuse it. Needs no login. */
  public void useAddition(String name, String detail, String place) {
    call(Method.USE_ADDITION, MessageReader::nil, name, detail, place);
  }

  private static Long orNull(long key) {
    return key == 0 ? null : key;
  }
}
