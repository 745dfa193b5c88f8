"""Explicit login and logout, with the exceptions that the documentation names."""

from collections.abc import Callable
from typing import Any

import pytest

from bridge.engine import Role
from bridge.engine.model.users import new_user
from provider.accounts import PASSWORD, Jvm, load_store, new_provider
from provider.jca import (
    DATA,
    EXCEPTIONS,
    IO_ERROR,
    SIGNATURE_ERROR,
    callback_handler,
    chars,
    generate,
    instance,
    java,
    pin,
    refused,
    sign,
    verifies,
)

pytestmark = pytest.mark.both_transports

LOGIN_EXCEPTION = "javax.security.auth.login.LoginException"
INCORRECT = "Incorrect credentials are passed for this operation: Incorrect authentication credentials."
JCE = "com.amazonaws.cloudhsm.jce"


@pytest.fixture
def logged_out(jvm: Jvm) -> Any:
    """A provider that nobody has logged in to."""
    return new_provider()


def strategy(name: str) -> Any:
    """Return a ``CallbackHandler`` of the newer kind."""
    user_type = java(f"{JCE}.jni.UserType").CRYPTO_USER

    def answer(callback: Any) -> None:
        if isinstance(callback, java(f"{JCE}.provider.authentication.AuthenticationStrategyCallback")):
            strategies = java(f"{JCE}.jni.AuthenticationStrategy")
            callback.setAuthenticationStrategy(
                strategies.createUsernamePasswordStrategy(user_type, name, chars(PASSWORD))
            )

    return callback_handler(answer)


def assert_works(provider: Any) -> None:
    pair = generate("EC", provider)
    signed = sign("SHA256withECDSA", pair.getPrivate(), provider=provider)
    assert verifies("SHA256withECDSA", pair.getPublic(), DATA, signed, provider)


def assert_unauthenticated(action: Callable[[], Any]) -> None:
    with refused(f"{EXCEPTIONS}.AuthenticationException", "HSM_USER and HSM_PASSWORD", "login()") as caught:
        action()
    causes = java(f"{EXCEPTIONS}.AuthenticationExceptionCause")
    assert caught.value.getCloudHsmExceptionCause() == causes.UNAUTHENTICATED


def test_provider_has_the_name_and_version_of_aws(logged_out):
    assert isinstance(logged_out, java("java.security.AuthProvider"))
    provider_class = java(f"{JCE}.provider.CloudHsmProvider")
    assert provider_class.PROVIDER_NAME == provider_class.CLOUDHSM_KEYSTORE_TYPE == logged_out.getName() == "CloudHSM"
    assert logged_out.getVersionStr() == "5018000.0"
    assert str(logged_out).startswith("CloudHSM ")


def test_default_handler_is_used_without_an_argument(logged_out, new_user_name):
    logged_out.setCallbackHandler(strategy(new_user_name()))
    logged_out.login(None, None)
    assert_works(logged_out)
    logged_out.logout()
    logged_out.setCallbackHandler(None)
    with refused(LOGIN_EXCEPTION, "No callback handler", "setCallbackHandler", "HSM_PASSWORD"):
        logged_out.login(None, None)


def test_wrong_password_and_an_unknown_user_get_the_same_answer(logged_out, new_user_name):
    name = new_user_name()
    for credentials in (f"{name}:not-the-password", "nobody:not-the-password", f"{name}:", f":{PASSWORD}"):
        with refused(f"{EXCEPTIONS}.FailedLoginException", INCORRECT) as caught:
            logged_out.login(None, pin(credentials))
        assert isinstance(caught.value, java(LOGIN_EXCEPTION))
        assert "not-the-password" not in str(caught.value.stacktrace())


def test_locked_account_raises_its_own_exception(logged_out, new_user_name):
    name = new_user_name()
    for _ in range(5):
        with pytest.raises(java(LOGIN_EXCEPTION)):
            logged_out.login(None, pin(f"{name}:not-the-password"))
    with refused(f"{EXCEPTIONS}.AccountLockedException", name, "locked"):
        logged_out.login(None, pin(f"{name}:{PASSWORD}"))


def test_password_may_have_any_characters(logged_out, jvm):
    name = "anybody"
    password = "p\xe4ssw\xf6rd \u20ac\U0001f511"
    with jvm.hsm.transaction() as transaction:
        transaction.put(new_user(Role.CRYPTO_USER, name, password.encode()))
    # What Java has lost would be a wrong password, and is not tried.
    for lost in ["p\ufffd\ufffdssw\ufffd\ufffdrd"] * 6:
        with refused(LOGIN_EXCEPTION, "Start the program with LC_ALL=C.UTF-8", f"The password of {name}"):
            logged_out.login(None, pin(f"{name}:{lost}"))
    logged_out.login(None, pin(f"{name}:{password}"))
    logged_out.logout()


def test_second_login_is_refused(account):
    with refused(f"{EXCEPTIONS}.AccountAlreadyLoggedInException", account.name, "log out first"):
        account.provider.login(None, pin(f"{account.name}:{PASSWORD}"))
    assert_works(account.provider)


@pytest.mark.parametrize(
    ("handler", "text"),
    [
        (lambda: pin("alice"), "no colon"),
        (lambda: callback_handler(lambda _: None), "gave no credentials"),
        (lambda: callback_handler(lambda _: _fail()), "cannot ask"),
    ],
    ids=["no colon", "no answer", "handler fails"],
)
def test_handler_without_credentials_is_refused_with_a_hint(logged_out, handler, text):
    with refused(LOGIN_EXCEPTION, text, '"user:password"', "AuthenticationStrategyCallback"):
        logged_out.login(None, handler())


def _fail() -> None:
    raise java(IO_ERROR)("cannot ask")


def test_without_login_keys_cannot_be_made_or_read(logged_out):
    assert_unauthenticated(lambda: generate("RSA", logged_out))
    assert_unauthenticated(lambda: generate("EC", logged_out))
    assert_unauthenticated(instance("KeyGenerator", "AES", logged_out).generateKey)
    store = load_store(logged_out)
    assert_unauthenticated(store.aliases)
    assert_unauthenticated(lambda: store.getKey("any", None))
    assert_unauthenticated(lambda: store.containsAlias("any"))
    with refused(LOGIN_EXCEPTION, "No user is logged in"):
        logged_out.logout()


def test_software_keys_need_a_login_too(logged_out, software_pairs):
    signer = java("java.security.Signature").getInstance("SHA256withRSA", logged_out)
    assert_unauthenticated(lambda: signer.initVerify(software_pairs["RSA"].getPublic()))


def test_logout_destroys_the_session_keys(logged_out, new_user_name):
    name = new_user_name()
    logged_out.login(None, pin(f"{name}:{PASSWORD}"))
    pair = generate("EC", logged_out)
    waiting = java("java.security.Signature").getInstance("SHA256withECDSA", logged_out)
    waiting.initSign(pair.getPrivate())
    waiting.update(b"data")
    logged_out.logout()
    assert_unauthenticated(waiting.sign)
    logged_out.login(None, pin(f"{name}:{PASSWORD}"))
    with refused(SIGNATURE_ERROR, "There is no key", "its session ended"):
        sign("SHA256withECDSA", pair.getPrivate(), provider=logged_out)
    with refused("javax.security.auth.DestroyFailedException", "There is no key"):
        pair.getPrivate().destroy()
    logged_out.logout()


@pytest.mark.in_process("a host's registered provider shares its session with the first one that a program makes")
def test_second_provider_shares_login_and_keys_with_the_hosts(jvm):
    pair = generate("EC", jvm.second)
    signed = sign("SHA256withECDSA", pair.getPrivate(), provider=jvm.registered)
    assert verifies("SHA256withECDSA", pair.getPublic(), DATA, signed, jvm.second)
    assert java("java.security.Security").addProvider(jvm.second) == -1
    with refused(f"{EXCEPTIONS}.AccountAlreadyLoggedInException", "alice"):
        jvm.second.login(None, pin(f"alice:{PASSWORD}"))
