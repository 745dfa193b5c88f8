"""Errors of a connection with the HSM that breaks, is refused, or has too much to do."""

from typing import Any

import pytest

from provider.conftest import Jvm
from provider.jca import EXCEPTIONS, SIGNATURE_ERROR, java

REMOVED, COUNT, BUSY, INCORRECT, LOCKED = 0x32, 0xB1, 0x800000BB, 0xA0, 0xA4

LOST = (
    "The underlying Provider connection was lost: Communication with the device was lost during the execution of the "
    "function. "
)
CROWDED = "There are too many operations happening at the same time: "
QUEUE = "Unexpected error with the Provider: The HSM could not queue the request for processing. "


@pytest.fixture
def errors(jvm: Jvm) -> Any:
    return java("io.hsmbridge.engine.ExceptionMapping")


def refusal(code: int) -> Any:
    """Return an engine's refusal."""
    return java("io.hsmbridge.engine.HsmException")(code, "What happened.")


@pytest.mark.parametrize(
    ("code", "exception", "text"),
    [
        (REMOVED, "ProviderException", LOST),
        (COUNT, "InternalException", CROWDED),
        (BUSY, "InternalException", QUEUE),
    ],
)
def test_messages_begin_with_the_text_of_aws(errors, code, exception, text):
    converted = errors.unchecked(refusal(code))
    assert converted.getClass().getName() == f"{EXCEPTIONS}.{exception}"
    assert str(converted.getMessage()) == f"{text}What happened."
    login = errors.login(refusal(code))
    assert login.getClass().getName() == "javax.security.auth.login.LoginException"
    assert str(login.getMessage()) == f"{text}What happened."
    signature = errors.signature(refusal(code))
    assert signature.getClass().getName() == SIGNATURE_ERROR
    assert signature.getCause().getClass() == converted.getClass()


@pytest.mark.parametrize(("code", "cause"), [(INCORRECT, "INCORRECT_CREDENTIALS"), (LOCKED, "ACCOUNT_LOCKED")])
def test_refused_second_login_fails_the_operation(errors, code, cause):
    converted = errors.unchecked(refusal(code))
    assert converted.getClass().getName() == f"{EXCEPTIONS}.AuthenticationException"
    assert str(converted.getCloudHsmExceptionCause()) == cause
    assert str(converted.getMessage()).endswith("What happened.")
    with pytest.raises(java(f"{EXCEPTIONS}.AuthenticationException")):
        errors.signature(refusal(code))
