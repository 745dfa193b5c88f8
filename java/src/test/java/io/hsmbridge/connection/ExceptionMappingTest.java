package io.hsmbridge.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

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
import java.security.InvalidParameterException;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.crypto.AEADBadTagException;
import javax.crypto.BadPaddingException;
import javax.crypto.IllegalBlockSizeException;
import javax.security.auth.login.LoginException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The exception that a program gets for each return code of the engine. */
class ExceptionMappingTest {

  private static final String REASON = "What happened.";

  private static HsmException refusal(long code) {
    return new HsmException(code, REASON);
  }

  /** Asserts the exact class of an exception, and that it keeps the refusal and its words. */
  private static void assertMapped(Class<?> expected, HsmException refusal, Exception mapped) {
    assertEquals(expected, mapped.getClass());
    assertSame(refusal, mapped.getCause());
    assertTrue(mapped.getMessage().endsWith(REASON), mapped.getMessage());
  }

  static Stream<Arguments> uncheckedCodes() {
    return Stream.of(
        arguments(ReturnCodes.KEY_FUNCTION_NOT_PERMITTED, KeyUsageException.class),
        arguments(ReturnCodes.KEY_UNEXTRACTABLE, KeyUsageException.class),
        arguments(ReturnCodes.KEY_NOT_WRAPPABLE, KeyUsageException.class),
        arguments(ReturnCodes.QUORUM_REQUIRED, KeyUsageException.class),
        arguments(ReturnCodes.QUORUM_FAILED, KeyUsageException.class),
        arguments(ReturnCodes.KEY_HANDLE_INVALID, KeyUsageException.class),
        arguments(ReturnCodes.OBJECT_HANDLE_INVALID, KeyUsageException.class),
        arguments(ReturnCodes.TEMPLATE_INCOMPLETE, AttributeException.class),
        arguments(ReturnCodes.TEMPLATE_INCONSISTENT, AttributeException.class),
        arguments(ReturnCodes.ATTRIBUTE_READ_ONLY, AttributeException.class),
        arguments(ReturnCodes.ATTRIBUTE_SENSITIVE, AttributeException.class),
        arguments(ReturnCodes.ATTRIBUTE_VALUE_INVALID, AttributeException.class),
        arguments(ReturnCodes.PIN_INCORRECT, AuthenticationException.class),
        arguments(ReturnCodes.PIN_LOCKED, AuthenticationException.class),
        arguments(ReturnCodes.DEVICE_REMOVED, ProviderException.class),
        arguments(ReturnCodes.DEVICE_ERROR, ProviderException.class),
        arguments(ReturnCodes.DEVICE_MEMORY, ProviderException.class),
        arguments(ReturnCodes.SESSION_CLOSED, ProviderException.class),
        arguments(ReturnCodes.TOKEN_NOT_PRESENT, ProviderException.class),
        arguments(ReturnCodes.MECHANISM_INVALID, ProviderException.class),
        arguments(ReturnCodes.DEVICE_BUSY, InternalException.class),
        arguments(ReturnCodes.SESSION_COUNT, InternalException.class),
        arguments(0x8000_7777L, InternalException.class)); // an unknown code
  }

  @ParameterizedTest
  @MethodSource("uncheckedCodes")
  void mapsCodeWhereNoCheckedExceptionFits(long code, Class<?> expected) {
    HsmException refusal = refusal(code);

    assertMapped(expected, refusal, ExceptionMapping.unchecked(refusal));
  }

  static Stream<Arguments> loginCodes() {
    return Stream.of(
        arguments(ReturnCodes.PIN_INCORRECT, FailedLoginException.class),
        arguments(ReturnCodes.PIN_LOCKED, AccountLockedException.class),
        arguments(ReturnCodes.USER_ALREADY_LOGGED_IN, AccountAlreadyLoggedInException.class),
        arguments(ReturnCodes.USER_NOT_LOGGED_IN, LoginException.class),
        arguments(ReturnCodes.DEVICE_REMOVED, LoginException.class));
  }

  @ParameterizedTest
  @MethodSource("loginCodes")
  void mapsCodeOfLogin(long code, Class<?> expected) {
    HsmException refusal = refusal(code);

    assertMapped(expected, refusal, ExceptionMapping.login(refusal));
  }

  static Stream<Arguments> cipherCodes() {
    return Stream.of(
        arguments(ReturnCodes.DATA_LEN_RANGE, IllegalBlockSizeException.class),
        arguments(ReturnCodes.ENCRYPTED_DATA_LEN_RANGE, IllegalBlockSizeException.class),
        arguments(ReturnCodes.AEAD_DECRYPT_FAILED, AEADBadTagException.class),
        arguments(ReturnCodes.DATA_INVALID, BadPaddingException.class),
        arguments(ReturnCodes.ENCRYPTED_DATA_INVALID, BadPaddingException.class));
  }

  @ParameterizedTest
  @MethodSource("cipherCodes")
  void cipherThrowsCheckedExceptionForWrongData(long code, Class<?> expected) {
    HsmException refusal = refusal(code);

    Exception thrown = assertThrows(Exception.class, () -> ExceptionMapping.cipher(refusal));

    assertMapped(expected, refusal, thrown);
  }

  @Test
  void cipherReturnsUncheckedExceptionForWrongKey() throws Exception {
    HsmException refusal = refusal(ReturnCodes.KEY_FUNCTION_NOT_PERMITTED);

    assertMapped(KeyUsageException.class, refusal, ExceptionMapping.cipher(refusal));
  }

  @ParameterizedTest
  @ValueSource(longs = {ReturnCodes.DATA_LEN_RANGE, ReturnCodes.KEY_SIZE_RANGE})
  void wrongLengthDependsOnTheOperation(long code) {
    HsmException refusal = refusal(code);

    assertThrows(IllegalBlockSizeException.class, () -> ExceptionMapping.wrap(refusal));
    assertMapped(ProviderException.class, refusal, ExceptionMapping.mac(refusal));
  }

  @ParameterizedTest
  @ValueSource(longs = {ReturnCodes.KEY_SIZE_RANGE, ReturnCodes.CURVE_NOT_SUPPORTED})
  void generatorRefusesSizeAndCurveAsParameters(long code) {
    HsmException refusal = refusal(code);

    assertMapped(InvalidParameterException.class, refusal, ExceptionMapping.generation(refusal));
  }

  @ParameterizedTest
  @ValueSource(longs = {ReturnCodes.KEY_HANDLE_INVALID, ReturnCodes.OBJECT_HANDLE_INVALID})
  void missingKeyHasTheWordsThatProgramsLookFor(long code) {
    assertEquals(
        "Key not found. " + REASON, ExceptionMapping.unchecked(refusal(code)).getMessage());
  }

  static Stream<Function<HsmException, Exception>> operationsWithKey() {
    return Stream.of(
        ExceptionMapping::invalidKey,
        ExceptionMapping::signature,
        ExceptionMapping::keySpec,
        ExceptionMapping::agreement);
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("operationsWithKey")
  void exceptionOfJcaHasThatOfAwsAsItsCause(Function<HsmException, Exception> mapping) {
    Exception mapped = mapping.apply(refusal(ReturnCodes.KEY_FUNCTION_NOT_PERMITTED));

    assertInstanceOf(KeyUsageException.class, mapped.getCause());
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("operationsWithKey")
  void missingLoginIsNeverWrapped(Function<HsmException, Exception> mapping) {
    HsmException refusal = refusal(ReturnCodes.USER_NOT_LOGGED_IN);

    AuthenticationException thrown =
        assertThrows(AuthenticationException.class, () -> mapping.apply(refusal));

    assertEquals(AuthenticationExceptionCause.UNAUTHENTICATED, thrown.getCloudHsmExceptionCause());
  }

  static Stream<Arguments> refusedLogins() {
    return Stream.of(
        arguments(ReturnCodes.PIN_INCORRECT, AuthenticationExceptionCause.INCORRECT_CREDENTIALS),
        arguments(ReturnCodes.PIN_LOCKED, AuthenticationExceptionCause.ACCOUNT_LOCKED));
  }

  @ParameterizedTest
  @MethodSource("refusedLogins")
  void refusedSecondLoginFailsTheOperation(long code, AuthenticationExceptionCause expected) {
    AuthenticationException thrown =
        assertThrows(
            AuthenticationException.class, () -> ExceptionMapping.signature(refusal(code)));

    assertEquals(expected, thrown.getCloudHsmExceptionCause());
  }
}
