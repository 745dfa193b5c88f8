package io.hsmbridge.engine;

import io.hsmbridge.caller.JdkTools;
import io.hsmbridge.caller.Place;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.quorum.Approval;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * One session with one HSM. Every call from Java to the engine goes through this class. Operations
 * travel as messages; docs/development/protocol.md has their table.
 *
 * <p>Keys are named by handle. Attribute maps hold PKCS#11 attribute names without the {@code CKA_}
 * prefix (see {@link Attributes}) and values of four Java types: {@code Boolean}, {@code Long},
 * {@code String} and {@code byte[]} (big integers as unsigned big-endian bytes). Mechanisms are
 * PKCS#11 {@code CKM_} numbers (see {@link Mechanisms}); their parameters come from {@link
 * Parameters}, or are null. Only the engine decides what is allowed. Subclasses are thread-safe.
 *
 * <p>Every method throws {@link HsmException} with a PKCS#11 return code when the engine refuses.
 */
public abstract class Engine {

  /**
   * The maximum size of the data, signature, wrapped key or random bytes of one call, in either
   * direction.
   */
  public static final int MAX_DATA = 1_044_480;

  /**
   * Names this process for the report. It is not random, because a random source could load this
   * provider.
   */
  private static final String PROGRAM =
      (ProcessHandle.current().pid() + "-" + System.nanoTime() + " " + JdkTools.NAME).strip();

  /** The options of a session that say how this provider reports what its program does. */
  public static final Map<String, Object> OBSERVING = Map.of("program", PROGRAM, "notes_ivs", true);

  /** These are no refusals by a rule, and are frequent or mean that a further call fails too. */
  private static final Set<Long> NOT_BY_A_RULE =
      Set.of(ReturnCodes.SIGNATURE_INVALID, ReturnCodes.DEVICE_REMOVED, ReturnCodes.DEVICE_BUSY);

  private volatile Predicate<Engine> onRefusal = engine -> false;

  /** Returns the number of a request, which tells the engine the calling thread. */
  public static int threadNumber() {
    return Math.max(1, System.identityHashCode(Thread.currentThread()));
  }

  /**
   * Sets what runs after a refused call with keys, and returns whether to repeat it. It must not
   * refer to the engine's owner.
   */
  public final void onRefusal(Predicate<Engine> action) {
    onRefusal = action;
  }

  /** Runs that action for a call that makes no key, and returns the refusal. */
  protected final HsmException refused(HsmException refusal) {
    isAcceptedHere(refusal);
    return refusal;
  }

  private boolean isAcceptedHere(HsmException refusal) {
    return !NOT_BY_A_RULE.contains(refusal.code()) && onRefusal.test(this);
  }

  private <T> T attempt(Method method, MessageReader.Result<T> result, Object... arguments) {
    try {
      return call(method, result, arguments);
    } catch (HsmException e) {
      if (!isAcceptedHere(e)) {
        throw e;
      }
    }

    try {
      return call(method, result, arguments);
    } catch (HsmException e) {
      throw refused(e);
    }
  }

  /** Refuses an argument that is longer than {@link #MAX_DATA}. */
  public static void requireLength(int length) {
    if (length > MAX_DATA) {
      throw Refusal.ofThisProvider(
          "more than a megabyte in one call",
          new HsmException(
              ReturnCodes.DATA_LEN_RANGE,
              "One operation takes at most "
                  + MAX_DATA
                  + " bytes, not "
                  + length
                  + ". Give longer data in pieces, or hash it first."));
    }
  }

  /** Runs one operation and reads its result. */
  protected abstract <T> T call(Method method, MessageReader.Result<T> result, Object... arguments);

  /**
   * Signs, verifies, encrypts or decrypts, as the methods of these names do.
   *
   * @param data all that remains in the buffer; its position does not change
   * @param signature to verify; null for the other methods
   * @param output receives the result, and may share memory with the data; null for a new buffer
   * @return the output buffer
   */
  public ByteBuffer process(
      Method method,
      long key,
      long mechanism,
      byte[] parameter,
      ByteBuffer data,
      byte[] signature,
      ByteBuffer output) {
    if (method == Method.VERIFY) {
      attempt(method, MessageReader::nil, key, mechanism, parameter, data, signature);
      return output;
    }
    if (output == null) {
      return ByteBuffer.wrap(
          attempt(method, MessageReader::bytes, key, mechanism, parameter, data));
    }
    return attempt(
        method, answer -> output.put(answer.lastBytes()), key, mechanism, parameter, data);
  }

  /**
   * Signs, or computes a message authentication code, in one call; an ECDSA signature is DER (RFC
   * 3279). The data are a digest for ECDSA, RSA PSS and prehashed EdDSA; a DigestInfo or at most
   * (modulus bytes - 11) bytes for RSA PKCS#1 v1.5; the message for EdDSA, ML-DSA, HMAC and CMAC;
   * the 64 bytes of mu for external-mu ML-DSA.
   */
  public byte[] sign(long key, long mechanism, byte[] parameter, byte[] data) {
    return process(Method.SIGN, key, mechanism, parameter, ByteBuffer.wrap(data), null, null)
        .array();
  }

  /** Verifies in one call; returns only if the signature is right. */
  public void verify(long key, long mechanism, byte[] parameter, byte[] data, byte[] signature) {
    process(Method.VERIFY, key, mechanism, parameter, ByteBuffer.wrap(data), signature, null);
  }

  /**
   * Encrypts in one call. Block modes without padding need whole blocks. To send data in pieces,
   * carry the IV forward. {@code CLOUDHSM_AES_GCM} returns the 12-byte IV that the HSM generated,
   * the ciphertext and the 16-byte tag.
   */
  public byte[] encrypt(long key, long mechanism, byte[] parameter, byte[] data) {
    return process(Method.ENCRYPT, key, mechanism, parameter, ByteBuffer.wrap(data), null, null)
        .array();
  }

  /**
   * Decrypts in one call; {@code AES_GCM} has the IV in its parameter, and the tag at the end of
   * the data.
   */
  public byte[] decrypt(long key, long mechanism, byte[] parameter, byte[] data) {
    return process(Method.DECRYPT, key, mechanism, parameter, ByteBuffer.wrap(data), null, null)
        .array();
  }

  /**
   * Returns the engine's {@code VERSION}, {@code PROTOCOL}, {@code HOME} and {@code MODE} (fips or
   * non-fips); needs no login.
   */
  public Map<String, Object> info() {
    return call(Method.INFO, MessageReader::template);
  }

  /**
   * Logs a crypto user in for this session, with the password in UTF-8; the caller wipes it
   * afterwards.
   */
  public void login(String user, byte[] password) {
    call(Method.LOGIN, MessageReader::nil, user, password);
  }

  /**
   * Sets the source of the credentials, which a reconnecting engine reads again if its login is
   * refused. The source passes on user and password, or nothing. It must not refer to the engine's
   * owner.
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

  /** Ends the session for a reason that later calls are to give as their message. */
  public void close(String reason) {
    close();
  }

  /** Generates a secret key; the engine adds its defaults to the attributes. */
  public long generateKey(long mechanism, Map<String, Object> template) {
    return attempt(Method.GENERATE_KEY, MessageReader::number, mechanism, template);
  }

  /** Generates a key pair, and returns the handles of the public and the private key. */
  public long[] generateKeyPair(
      long mechanism, Map<String, Object> publicTemplate, Map<String, Object> privateTemplate) {
    return attempt(
        Method.GENERATE_KEY_PAIR, MessageReader::pair, mechanism, publicTemplate, privateTemplate);
  }

  /** Checks the size, curve or parameter set in the template of a new secret or public key. */
  public void checkGeneration(long mechanism, Map<String, Object> template) {
    attempt(Method.CHECK_GENERATION, MessageReader::nil, mechanism, template);
  }

  /**
   * Imports a key from outside. The template has {@code CLASS}, {@code KEY_TYPE} and the value:
   * {@code PRIVATE_KEY_INFO} (PKCS#8 DER), {@code PUBLIC_KEY_INFO} (SubjectPublicKeyInfo DER) or a
   * secret key's {@code VALUE}.
   */
  public long importKey(Map<String, Object> template) {
    return attempt(Method.IMPORT_KEY, MessageReader::number, template);
  }

  /** Checks the value in a template for {@link #importKey}, without importing it. */
  public void checkImport(Map<String, Object> template) {
    attempt(Method.CHECK_IMPORT, MessageReader::nil, template);
  }

  /**
   * Returns the attributes of a key that this thread has just made, and notes where; see {@link
   * #noteRequest}.
   */
  public Map<String, Object> newKey(long key, long path, Place place) {
    return call(Method.NEW_KEY, MessageReader::template, key, path, place.fields());
  }

  /**
   * Imports a software key as a session key for one operation. Private and secret keys need
   * implicit import.
   */
  public long importForUse(Map<String, Object> template) {
    return attempt(Method.IMPORT_FOR_USE, MessageReader::number, template);
  }

  /**
   * Returns the handles, in ascending order, of the keys that this session may see and that have
   * all attributes.
   */
  public long[] find(Map<String, Object> template) {
    return attempt(Method.FIND, MessageReader::numbers, template);
  }

  /** Returns a string that changes with each change of the keys that this session may see. */
  public String revision() {
    return call(Method.REVISION, MessageReader::text);
  }

  /**
   * Returns the next labels of the private and secret keys that this session may see, each once;
   * none at the end. {@code after} is the last label of the previous call, or empty to begin.
   */
  public String[] labels(String after) {
    return call(Method.LABELS, MessageReader::texts, after);
  }

  /** Like {@link #labels}, for public keys. */
  public String[] publicLabels(String after) {
    return call(Method.PUBLIC_LABELS, MessageReader::texts, after);
  }

  /** Reads a key's attributes; secret values are never among them. */
  public Map<String, Object> attributes(long key) {
    return call(Method.ATTRIBUTES, MessageReader::template, key);
  }

  /**
   * Changes attributes in one transaction; {@code TOKEN} from false to true makes a session key
   * persistent.
   */
  public void setAttributes(long key, Map<String, Object> template) {
    attempt(Method.SET_ATTRIBUTES, MessageReader::nil, key, template);
  }

  /** Destroys a key, and returns whether it was persistent. */
  public boolean destroy(long key) {
    return attempt(Method.DESTROY, MessageReader::flag, key);
  }

  /**
   * Returns a private key as PKCS#8 DER, or a secret key's bytes; the caller wipes them. Only the
   * owner may, while clear extraction is on, for a key with {@code EXTRACTABLE} true and {@code
   * WRAP_WITH_TRUSTED} false.
   */
  public byte[] export(long key) {
    return call(Method.EXPORT, MessageReader::bytes, key);
  }

  public byte[] random(int count) {
    return call(Method.RANDOM, MessageReader::bytes, count);
  }

  /**
   * Creates a token for one operation of this login, and returns the approval data, whose SHA-256
   * digest approvers sign. It replaces the user's last token for the same service and key.
   *
   * @param service {@code key-usage} to sign, {@code key-management} or {@code registration}
   * @param key the handle of a key with quorum values; 0 for a service without a key
   */
  public byte[] generateToken(String service, long key) {
    return call(Method.GENERATE_TOKEN, MessageReader::bytes, service, orNull(key));
  }

  /**
   * Returns a token's {@code REQUIRED} (number of approvals) and {@code EXPIRES_IN} (seconds), both
   * as Long.
   */
  public Map<String, Object> tokenInfo(String service, long key) {
    return call(Method.TOKEN_INFO, MessageReader::template, service, orNull(key));
  }

  /**
   * Signs with a key that needs approvals, and uses up the approval's token for {@code key-usage}
   * of that key.
   */
  public byte[] signApproved(
      long key, long mechanism, byte[] parameter, byte[] data, Approval approval) {
    List<?> signatures =
        approval.signatures().stream()
            .map(one -> Arrays.asList(one.username(), one.role(), one.signature()))
            .toList();
    byte[] token = approval.approvalData();
    return attempt(
        Method.SIGN_APPROVED,
        MessageReader::bytes,
        key,
        mechanism,
        parameter,
        data,
        token,
        signatures);
  }

  /**
   * Encrypts a private key, as PKCS#8 DER, or a secret key. The result has the same form as for
   * {@link #encrypt}.
   */
  public byte[] wrap(long wrappingKey, long mechanism, byte[] parameter, long key) {
    return attempt(Method.WRAP, MessageReader::bytes, wrappingKey, mechanism, parameter, key);
  }

  /**
   * Decrypts a key into the HSM. The template has its {@code CLASS}, {@code KEY_TYPE} and the
   * caller's attributes. For {@code AES_GCM}, the IV is in the parameter and not in the wrapped
   * key.
   */
  public long unwrap(
      long unwrappingKey,
      long mechanism,
      byte[] parameter,
      byte[] wrapped,
      Map<String, Object> template) {
    return attempt(
        Method.UNWRAP,
        MessageReader::number,
        unwrappingKey,
        mechanism,
        parameter,
        wrapped,
        template);
  }

  /**
   * Derives a secret key. The template has its {@code KEY_TYPE}, {@code VALUE_LEN} and the caller's
   * attributes. Without a KDF and {@code VALUE_LEN}, {@code ECDH1_DERIVE} uses the whole shared
   * secret.
   */
  public long derive(long baseKey, long mechanism, byte[] parameter, Map<String, Object> template) {
    return attempt(Method.DERIVE, MessageReader::number, baseKey, mechanism, parameter, template);
  }

  /**
   * Derives a secret and returns it in clear. Needs clear extraction; ECDH without a KDF has its
   * own switch.
   */
  public byte[] deriveValue(
      long baseKey, long mechanism, byte[] parameter, Map<String, Object> template) {
    return attempt(
        Method.DERIVE_VALUE, MessageReader::bytes, baseKey, mechanism, parameter, template);
  }

  /** Returns the strict mode: {@code false}, {@code true} or {@code limits}. */
  public String strictness() {
    return call(Method.STRICTNESS, MessageReader::text);
  }

  /**
   * Records that the program uses a feature that AWS lacks; the strict mode may refuse it. Needs no
   * login.
   */
  public void recordFinding(String name, String detail, Place place, Work work) {
    if (work.operation().isEmpty()) {
      call(Method.RECORD_FINDING, MessageReader::nil, name, detail, place.fields());
    } else {
      call(Method.RECORD_FINDING, MessageReader::nil, name, detail, place.fields(), work.asMap());
    }
  }

  /** Records that the provider itself has refused a call, as AWS's does. Needs no login. */
  public void recordRefusal(String name, String detail, Place place, Work work) {
    call(Method.RECORD_REFUSAL, MessageReader::nil, name, detail, place.fields(), work.asMap());
  }

  /** Records that a call of the program has failed, for any reason. Needs no login. */
  public void recordFailure(String call, String error, Place place) {
    tellOnce(Method.RECORD_FAILURE, call, error, place.fields());
  }

  /** Records a fact that may explain a failure. Needs no login. */
  public void recordClue(String kind, String message, Place place) {
    tellOnce(Method.RECORD_CLUE, kind, message, place.fields());
  }

  /** Records a finding whose effect is a note. Needs no login. */
  public void recordNote(String name, String detail, Place place) {
    tellOnce(Method.RECORD_FINDING, name, detail, place.fields());
  }

  /**
   * Notes where this thread's last call has failed. Returns whether to repeat it, because the team
   * accepts its finding there.
   */
  public boolean locateRefusal(Place place) {
    return call(Method.LOCATE_REFUSAL, MessageReader::flag, place.fields());
  }

  /** Runs an operation that has no result, without connecting or trying again. */
  protected void tellOnce(Method method, Object... arguments) {
    call(method, MessageReader::nil, arguments);
  }

  /**
   * Notes a request of the program, for the report.
   *
   * @param request such as {@code search}; docs/development/protocol.md lists them
   * @param subject the handle of a new session key or of a key that was found; else equal for equal
   *     requests
   * @param path equal for requests to which the same calls have led; with 0, the request is only
   *     counted
   */
  public void noteRequest(String request, long subject, long path, Place place) {
    call(Method.NOTE_REQUEST, MessageReader::nil, request, subject, path, place.fields());
  }

  private static Long orNull(long key) {
    return key == 0 ? null : key;
  }
}
