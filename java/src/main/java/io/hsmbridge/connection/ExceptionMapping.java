package io.hsmbridge.connection;

import com.amazonaws.cloudhsm.jce.jni.exception.AccountAlreadyLoggedInException;
import com.amazonaws.cloudhsm.jce.jni.exception.AccountLockedException;
import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationExceptionCause;
import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import io.hsmbridge.engine.HsmException;
import io.hsmbridge.engine.ReturnCodes;
import io.hsmbridge.environment.Environment.Problem;
import io.hsmbridge.finding.Refusal;
import io.hsmbridge.finding.Work;
import java.io.IOException;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.InvalidParameterException;
import java.security.KeyStoreException;
import java.security.SignatureException;
import java.security.spec.InvalidKeySpecException;
import java.util.function.BiFunction;
import javax.crypto.AEADBadTagException;
import javax.crypto.BadPaddingException;
import javax.crypto.IllegalBlockSizeException;
import javax.security.auth.DestroyFailedException;
import javax.security.auth.login.LoginException;

/** Converts refusals of the engine into the exceptions that JCA specifies; nothing else does. */
public final class ExceptionMapping {

  private ExceptionMapping() {}

  /** Maps a refusal of login or logout; throws if the HSM is busy. */
  public static LoginException login(HsmException e) {
    if (e.code() == ReturnCodes.PIN_INCORRECT) {
      return new FailedLoginException(
          "Incorrect credentials are passed for this operation: Incorrect authentication credentials. "
              + e.getMessage()
              + adviceAfter(Problem.WRONG_PASSWORD),
          e);
    }
    if (e.code() == ReturnCodes.PIN_LOCKED) {
      return new AccountLockedException(e.getMessage(), e);
    }
    if (e.code() == ReturnCodes.USER_ALREADY_LOGGED_IN) {
      return new AccountAlreadyLoggedInException(e.getMessage(), e);
    }
    if (e.code() == ReturnCodes.DEVICE_BUSY) {
      throw unchecked(e);
    }
    return withCause(new LoginException(withAwsPrefix(e)), e);
  }

  /** Maps a refusal while a key is given to an operation. */
  public static InvalidKeyException invalidKey(HsmException e) {
    return convert(unlessUnauthenticated(e), InvalidKeyException::new);
  }

  /** Maps a refusal to sign or verify. */
  public static SignatureException signature(HsmException e) {
    return convert(unlessUnauthenticated(e), SignatureException::new);
  }

  /**
   * Maps a refusal in {@code doFinal}: throws the checked exception that fits, or else returns an
   * unchecked one.
   */
  public static RuntimeException cipher(HsmException e)
      throws IllegalBlockSizeException, BadPaddingException {
    long code = e.code();
    if (code == ReturnCodes.DATA_LEN_RANGE || code == ReturnCodes.ENCRYPTED_DATA_LEN_RANGE) {
      throw withCause(new IllegalBlockSizeException(e.getMessage()), e);
    }
    if (code == ReturnCodes.AEAD_DECRYPT_FAILED) {
      throw withCause(new AEADBadTagException(e.getMessage()), e);
    }
    if (code == ReturnCodes.DATA_INVALID || code == ReturnCodes.ENCRYPTED_DATA_INVALID) {
      throw withCause(new BadPaddingException(e.getMessage()), e);
    }
    return unchecked(e);
  }

  /**
   * Maps a refusal to wrap a key; throws if the key has a length that the mechanism does not
   * support.
   */
  public static InvalidKeyException wrap(HsmException e) throws IllegalBlockSizeException {
    if (e.code() == ReturnCodes.DATA_LEN_RANGE || e.code() == ReturnCodes.KEY_SIZE_RANGE) {
      throw withCause(new IllegalBlockSizeException(e.getMessage()), e);
    }
    return invalidKey(e);
  }

  /** Maps a refusal to compute a message authentication code. */
  public static RuntimeException mac(HsmException e) {
    boolean limit =
        e.code() == ReturnCodes.DATA_LEN_RANGE || e.code() == ReturnCodes.KEY_SIZE_RANGE;
    return limit ? new ProviderException(e.getMessage(), e) : unchecked(e);
  }

  /** Maps a refusal to create a key from a specification. */
  public static InvalidKeySpecException keySpec(HsmException e) {
    return convert(unlessUnauthenticated(e), InvalidKeySpecException::new);
  }

  /** Returns the exception for {@code getKeySpec} of a key that stays in the HSM. */
  public static InvalidKeySpecException notExtractable() {
    return Refusal.attach(
        "key-not-extractable",
        "getKeySpec",
        Work.NONE,
        new InvalidKeySpecException(
            "The HSM does not return this key in clear. It does so only while clear extraction is on (`hsmbridge"
                + " configure --enable-clear-key-extraction-in-software`, or that option of configure-jce), and only"
                + " to the owner of a key with EXTRACTABLE true, WRAP_WITH_TRUSTED false and no quorum values."));
  }

  /** Maps a refusal to return the raw secret of a key agreement. */
  public static IllegalStateException agreement(HsmException e) {
    RuntimeException cause = unlessUnauthenticated(e);
    return new IllegalStateException(
        cause.getMessage()
            + " To keep the secret in the HSM as a key, use an algorithm with a KDF, such as"
            + " ECDHwithX963SHA256KDF, and call generateSecret(\"AES\").",
        cause);
  }

  /** Maps a refusal to generate a key. */
  public static RuntimeException generation(HsmException e) {
    if (e.code() == ReturnCodes.KEY_SIZE_RANGE || e.code() == ReturnCodes.CURVE_NOT_SUPPORTED) {
      return withCause(new InvalidParameterException(e.getMessage()), e);
    }
    return unchecked(e);
  }

  /** Maps a refusal of the parameters of a generator. */
  public static InvalidAlgorithmParameterException parameters(HsmException e) {
    return convert(generation(e), InvalidAlgorithmParameterException::new);
  }

  /** Maps a refusal while a keystore is changed. */
  public static KeyStoreException keyStore(HsmException e) {
    return convert(unlessTemporary(e), KeyStoreException::new);
  }

  /** Maps a refusal while a keystore is written. */
  public static IOException store(HsmException e) {
    return convert(unlessTemporary(e), IOException::new);
  }

  /** Maps a refusal to destroy a key. */
  public static DestroyFailedException destroy(HsmException e) {
    RuntimeException cause = unlessTemporary(e);
    return withCause(new DestroyFailedException(cause.getMessage()), cause);
  }

  /** Maps a refusal where no checked exception fits. */
  public static RuntimeException unchecked(HsmException e) {
    long code = e.code();
    String message = e.getMessage();

    if (code == ReturnCodes.USER_NOT_LOGGED_IN) {
      return new AuthenticationException(
          "Log in first: set HSM_USER and HSM_PASSWORD, or call login() on the provider."
              + adviceAfter(Problem.NO_LOGIN),
          AuthenticationExceptionCause.UNAUTHENTICATED,
          e);
    }

    if (code == ReturnCodes.KEY_FUNCTION_NOT_PERMITTED) {
      return new KeyUsageException(
          "An attempt has been made to use a key for a cryptographic purpose that the key's attributes are not set to"
              + " allow it to do. "
              + message,
          e);
    }
    if (code == ReturnCodes.KEY_UNEXTRACTABLE
        || code == ReturnCodes.KEY_NOT_WRAPPABLE
        || code == ReturnCodes.QUORUM_REQUIRED
        || code == ReturnCodes.QUORUM_FAILED) {
      return new KeyUsageException(message, e);
    }

    if (code == ReturnCodes.TEMPLATE_INCOMPLETE) {
      return new AttributeException(
          "Attributes being specified are incomplete: Incomplete template. " + message, e);
    }
    if (code == ReturnCodes.TEMPLATE_INCONSISTENT
        || code >= ReturnCodes.ATTRIBUTE_READ_ONLY && code <= ReturnCodes.ATTRIBUTE_VALUE_INVALID) {
      return new AttributeException(message, e);
    }

    if (e.isMissingKey()) {
      // Another thread or program has destroyed the key. Programs drop a cached key on this class
      // and these words.
      return new KeyUsageException(
          "Key not found. " + message + Environments.current().adviceOnMissingKey(e), e);
    }

    if (code == ReturnCodes.PIN_INCORRECT || code == ReturnCodes.PIN_LOCKED) {
      // The daemon lost the session, and logging in to a new one failed.
      return new AuthenticationException(
          "Logging in to the HSM again failed: " + message,
          code == ReturnCodes.PIN_LOCKED
              ? AuthenticationExceptionCause.ACCOUNT_LOCKED
              : AuthenticationExceptionCause.INCORRECT_CREDENTIALS,
          e);
    }

    if (code == ReturnCodes.DEVICE_REMOVED) {
      return new ProviderException(withAwsPrefix(e), e);
    }
    if (code == ReturnCodes.SESSION_CLOSED
        || code == ReturnCodes.DEVICE_ERROR
        || code == ReturnCodes.DEVICE_MEMORY
        || code == ReturnCodes.TOKEN_NOT_PRESENT
        || code == ReturnCodes.MECHANISM_INVALID) {
      return new ProviderException(message, e);
    }
    return new InternalException(withAwsPrefix(e), e);
  }

  private static String adviceAfter(Problem problem) {
    return Environments.current().adviceAfter(problem);
  }

  /** Puts AWS's words before a message about the connection with the HSM. */
  private static String withAwsPrefix(HsmException e) {
    if (e.code() == ReturnCodes.DEVICE_REMOVED) {
      return "The underlying Provider connection was lost: Communication with the device was lost during the execution"
          + " of the function. "
          + e.getMessage()
          + adviceAfter(Problem.LOST_CONNECTION);
    }
    if (e.code() == ReturnCodes.DEVICE_BUSY) {
      return "Unexpected error with the Provider: The HSM could not queue the request for processing. "
          + e.getMessage();
    }
    if (e.code() == ReturnCodes.SESSION_COUNT) {
      return "There are too many operations happening at the same time: " + e.getMessage();
    }
    return e.getMessage();
  }

  private static <T> T convert(
      RuntimeException cause, BiFunction<String, Throwable, T> constructor) {
    return constructor.apply(cause.getMessage(), cause);
  }

  /**
   * Returns the cause for a checked exception, but throws it if the HSM is busy or lost. Programs
   * retry on these classes (user guide, "troubleshoot-hsm-throttling").
   */
  private static RuntimeException unlessTemporary(HsmException e) {
    if (e.code() == ReturnCodes.DEVICE_BUSY || e.code() == ReturnCodes.DEVICE_REMOVED) {
      throw unchecked(e);
    }
    return unchecked(e);
  }

  private static RuntimeException unlessUnauthenticated(HsmException e) {
    RuntimeException cause = unlessTemporary(e);
    if (cause instanceof AuthenticationException) {
      throw cause;
    }
    return cause;
  }

  /** Throws a checked exception from a method that cannot declare it; never returns. */
  @SuppressWarnings("unchecked")
  public static <E extends Exception> RuntimeException undeclared(Exception exception) throws E {
    throw (E) exception;
  }

  /** Sets the cause of an exception whose constructor has no such parameter. */
  public static <T extends Exception> T withCause(T exception, Throwable cause) {
    exception.initCause(cause);
    return exception;
  }
}
