package io.hsmbridge.spi;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.spec.GCMUnwrapKeySpec;
import com.amazonaws.cloudhsm.jce.provider.spec.IvUnwrapKeySpec;
import com.amazonaws.cloudhsm.jce.provider.spec.OAEPUnwrapKeySpec;
import com.amazonaws.cloudhsm.jce.provider.spec.UnwrapParameterSpec;
import io.hsmbridge.caller.ServiceRequest;
import io.hsmbridge.connection.Connection;
import io.hsmbridge.engine.Attributes;
import io.hsmbridge.engine.Engine;
import io.hsmbridge.engine.Method;
import io.hsmbridge.engine.Values;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import io.hsmbridge.key.HsmKey;
import io.hsmbridge.software.Software;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.ProviderException;
import java.security.SecureRandom;
import java.security.interfaces.RSAKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.InvalidParameterSpecException;
import java.util.Map;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.NoSuchPaddingException;
import javax.crypto.spec.IvParameterSpec;

/**
 * The common part of all ciphers: what {@code init} has set, which is the mode, the key and the
 * parameters. {@link DataCipher} encrypts data with them, and {@link KeyWrapper} wraps keys.
 */
abstract class HsmCipher extends DataCipher {

  final Transformation transformation;

  /** Null if the cipher has none, or the HSM has not generated it yet. */
  byte[] iv;

  /**
   * The algorithm and mode, such as {@code AES/CBC}, of a transformation that the HSM lacks; else
   * null.
   */
  private String withoutPadding;

  private int mode;
  private Key callersKey;
  private KeyInUse key;
  private Map<String, Object> unwrapTemplate;

  HsmCipher(Connection connection, Transformation transformation) {
    super(connection);
    this.transformation = transformation;
  }

  /** Applies the parameters of {@code init}, which may be null; the mode is already set. */
  void start(AlgorithmParameterSpec spec) throws InvalidAlgorithmParameterException {
    if (spec != null) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(transformation.name() + " has no parameters."));
    }
  }

  /**
   * Creates the collector for the data to encrypt or decrypt; null if the cipher is for keys only.
   */
  CipherInput newInput() throws InvalidKeyException {
    return null;
  }

  long mechanism() {
    return transformation.mechanism();
  }

  /** Returns the mechanism's parameter, null if it has none. */
  byte[] parameter() {
    return null;
  }

  /** Returns the cipher's own parameters as they are in effect, null if there are none. */
  AlgorithmParameterSpec parameters() {
    return null;
  }

  /** Returns the class of {@link #parameters()}, null if the cipher has none. */
  Class<? extends AlgorithmParameterSpec> parametersClass() {
    return null;
  }

  /** Returns whether {@link #parameters()} are no more than an IV, or the cipher's defaults. */
  boolean hasPlainParameters() {
    return parametersClass() == IvParameterSpec.class;
  }

  /** Returns the maximum size of a wrapped key with this many bytes. */
  int wrappedSize(int length) {
    return length;
  }

  /** Removes the IV from the engine's result, if the mechanism puts one there. */
  byte[] stripIv(byte[] wrapped) {
    return wrapped;
  }

  final boolean isEncrypting() {
    return Transformation.isEncrypting(mode);
  }

  /** Returns the modulus of an RSA key, from the HSM if the caller's key object lacks it. */
  final BigInteger modulus() {
    return callersKey instanceof RSAKey rsa
        ? rsa.getModulus()
        : Values.integer(key.use(connection.engine()::attributes), Attributes.MODULUS);
  }

  /** Encrypts or decrypts in one call of the engine. */
  final byte[] apply(byte[] data) {
    return apply(mechanism(), parameter(), ByteBuffer.wrap(data), null).array();
  }

  /** Encrypts or decrypts from one buffer to another, as {@link Engine#process} does. */
  final ByteBuffer apply(long mechanism, byte[] parameter, ByteBuffer data, ByteBuffer place) {
    Method method = isEncrypting() ? Method.ENCRYPT : Method.DECRYPT;
    Engine engine = connection.engine();
    return key.work(
        handle -> engine.process(method, handle, mechanism, parameter, data, null, place));
  }

  @Override
  protected final void engineInit(int opmode, Key newKey, SecureRandom random)
      throws InvalidKeyException {
    try {
      initWithoutParameters(opmode, newKey);
    } catch (Exception e) {
      failures.recordInit("init", e, newKey);
      throw e;
    }
  }

  private void initWithoutParameters(int opmode, Key newKey) throws InvalidKeyException {
    try {
      init(opmode, newKey, null);
    } catch (InvalidAlgorithmParameterException e) {
      throw new InvalidKeyException(e.getMessage(), e);
    }
  }

  @Override
  protected final void engineInit(
      int opmode, Key newKey, AlgorithmParameterSpec spec, SecureRandom random)
      throws InvalidKeyException, InvalidAlgorithmParameterException {
    try {
      init(opmode, newKey, spec);
    } catch (Exception e) {
      failures.recordInit("init", e, newKey);
      throw e;
    }
  }

  @Override
  protected final void engineInit(
      int opmode, Key newKey, AlgorithmParameters parameters, SecureRandom random)
      throws InvalidKeyException, InvalidAlgorithmParameterException {
    try {
      init(opmode, newKey, parameters == null ? null : spec(parameters));
      if (parameters != null && hasPlainParameters()) {
        ParameterRequest.of(parameters).ifPresent(own -> own.wasReplaceable(connection.observer()));
      }
    } catch (Exception e) {
      failures.recordInit("init", e, newKey);
      throw e;
    }
  }

  /** Returns the JCA name of {@link #parameters()}; an IV has that of its algorithm. */
  private String parametersName() {
    return parametersClass() == IvParameterSpec.class
        ? transformation.keyAlgorithm()
        : parametersClass().getSimpleName().replace("ParameterSpec", "");
  }

  private AlgorithmParameterSpec spec(AlgorithmParameters parameters)
      throws InvalidAlgorithmParameterException {
    if (parametersClass() == null) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(transformation.name() + " has no parameters."));
    }
    try {
      return parameters.getParameterSpec(parametersClass());
    } catch (InvalidParameterSpecException e) {
      throw new InvalidAlgorithmParameterException(
          transformation.name()
              + " needs parameters for "
              + parametersName()
              + ", not for "
              + parameters.getAlgorithm()
              + ".",
          e);
    }
  }

  private void init(int opmode, Key newKey, AlgorithmParameterSpec spec)
      throws InvalidKeyException, InvalidAlgorithmParameterException {
    restart();
    uses.forgetFindings();
    input = null;
    key = KeyInUse.release(key);

    if (withoutPadding != null) {
      throw Refusal.ofThisProvider(
          "a transformation without a padding",
          new InvalidKeyException("The transformation names no padding. " + availablePaddings()));
    }
    mode = opmode;
    callersKey = newKey;
    transformation.requireMode(opmode, work());
    CipherKeys.requireKind(transformation, opmode, newKey, work());

    AlgorithmParameterSpec own = spec;
    KeyAttributesMap attributes = null;
    if (spec instanceof KeyAttributesMap map) {
      own = null;
      attributes = map;
    } else if (spec instanceof UnwrapParameterSpec both) {
      own = both.getCipherParameters();
      attributes = both.getKeyAttributes();
    }
    if (attributes != null && mode != Cipher.UNWRAP_MODE) {
      throw Refusal.ofAnyProvider(
          new InvalidAlgorithmParameterException(
              "Attributes of a key can be given in UNWRAP_MODE only."));
    }

    try {
      unwrapTemplate = AttributeTemplates.of(attributes);
    } catch (InvalidAlgorithmParameterException e) {
      throw Refusal.during(KeyWrapper.unwrapRequest(work()), e);
    }
    start(own);
    key = new KeyInUse(connection, "Cipher", newKey, Map.of());
    boolean forData = mode == Cipher.ENCRYPT_MODE || mode == Cipher.DECRYPT_MODE;
    input = forData ? newInput() : null;

    uses.onUse.run();
    if (parametersClass() != null) {
      // That handles a refused request for this provider's AlgorithmParameters.
      long family = AlgorithmRequests.family(ParameterRequest.TYPE, parametersName());
      connection.observer().usedAlgorithm(family);
    }
    if (spec instanceof UnwrapParameterSpec && !isKnownToAws(spec)) {
      uses.recordFinding("unwrap-spec", transformation.name());
    }
  }

  /** Returns what the cipher was initialised to do, for a refusal. */
  final Work work() {
    String operation = Transformation.verb(mode).split(" ")[0];
    return new Work(operation, callersKey instanceof HsmKey own ? own.handle() : 0);
  }

  private static boolean isKnownToAws(AlgorithmParameterSpec spec) {
    return spec instanceof GCMUnwrapKeySpec
        || spec instanceof IvUnwrapKeySpec
        || spec instanceof OAEPUnwrapKeySpec;
  }

  @Override
  void restart() {
    super.restart();
    if (key != null) {
      key.markFinished();
    }
  }

  @Override
  protected final byte[] engineWrap(Key payload)
      throws IllegalBlockSizeException, InvalidKeyException {
    try {
      uses.finishes();
      return stripIv(wrapper().wrap(payload));
    } catch (Exception e) {
      failures.record("wrap", e);
      throw e;
    }
  }

  @Override
  protected final Key engineUnwrap(byte[] wrapped, String algorithm, int kind)
      throws InvalidKeyException, NoSuchAlgorithmException {
    try {
      uses.finishes();
      return wrapper().unwrap(wrapped, algorithm, kind, unwrapTemplate, work());
    } catch (Exception e) {
      failures.record("unwrap", Refusal.during(work().with(wrapped), e));
      throw e;
    }
  }

  private KeyWrapper wrapper() {
    return new KeyWrapper(connection, transformation, key, mechanism(), parameter());
  }

  @Override
  protected final int engineGetOutputSize(int length) {
    try {
      return input == null ? wrappedSize(length) : input.finalSize(length);
    } catch (Exception e) {
      failures.record("getOutputSize", e);
      throw e;
    }
  }

  @Override
  protected final int engineGetBlockSize() {
    return transformation.blockSize();
  }

  @Override
  protected final byte[] engineGetIV() {
    onReadIv();
    return iv == null ? null : iv.clone();
  }

  @Override
  protected final AlgorithmParameters engineGetParameters() {
    try {
      return encodeParameters();
    } catch (Exception e) {
      failures.record("getParameters", e);
      throw e;
    }
  }

  private AlgorithmParameters encodeParameters() {
    onReadIv();
    AlgorithmParameterSpec spec = parameters();
    if (spec == null) {
      return null;
    }
    try {
      AlgorithmParameters result = Software.parameters(parametersName());
      result.init(spec);
      return result;
    } catch (NoSuchAlgorithmException | InvalidParameterSpecException e) {
      throw new ProviderException(
          "No provider encodes parameters for " + parametersName() + ".", e);
    }
  }

  /** Returns the length of a key in bits; JCA needs it if a policy limits the length. */
  @Override
  protected final int engineGetKeySize(Key other) throws InvalidKeyException {
    try {
      return CipherKeys.size(connection, other);
    } catch (Exception e) {
      failures.recordInit("init", e, other);
      throw e;
    }
  }

  /**
   * Finds out whether to blame the mode or the padding. Each whole transformation is a service, so
   * JCA calls this only for one that the HSM lacks, on the cipher with the short name.
   */
  @Override
  protected final void engineSetMode(String name) throws NoSuchAlgorithmException {
    String algorithm = transformation.name().split("/")[0];
    withoutPadding = algorithm + "/" + name;
    Optional<NoSuchAlgorithmException> refusal = CipherServices.missingMode(algorithm, name);
    if (refusal.isPresent()) {
      throw refusal.get();
    }
  }

  @Override
  protected final void engineSetPadding(String name) throws NoSuchPaddingException {
    String nearest = NearestAlgorithm.advice("Cipher", withoutPadding + "/" + name);
    NoSuchPaddingException refusal =
        Refusal.ofLookUp(
            new NoSuchPaddingException(
                "The padding "
                    + name
                    + " is not supported. "
                    + availablePaddings()
                    + " "
                    + nearest));
    if (ServiceRequest.hasProgramNamedProvider()) {
      failures.record("getInstance", refusal);
    }
    throw refusal;
  }

  private String availablePaddings() {
    return "With "
        + withoutPadding
        + ", use one of: "
        + String.join(", ", CipherServices.partsAfter(withoutPadding))
        + ".";
  }
}
