"""Errors of a connection with the HSM that breaks, is refused, or has too much to do."""

from typing import Any

import pytest

from provider.accounts import Jvm
from provider.jca import EXCEPTIONS, SIGNATURE_ERROR, java

REMOVED = 0x32
COUNT = 0xB1
BUSY = 0x800000BB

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
