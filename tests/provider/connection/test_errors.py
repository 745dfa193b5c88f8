"""Errors of a connection with the HSM that breaks, is refused, or has too much to do."""

from typing import Any

import pytest

from bridge.engine import ReturnCode
from provider.accounts import Jvm
from provider.jca import EXCEPTIONS, java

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
    return java("io.hsmbridge.connection.ExceptionMapping")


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


@pytest.mark.parametrize("call", ["signature", "invalidKey", "wrap", "keySpec", "agreement", "keyStore", "destroy"])
@pytest.mark.parametrize(
    ("code", "exception"),
    [(ReturnCode.DEVICE_BUSY, "InternalException"), (ReturnCode.DEVICE_REMOVED, "ProviderException")],
)
def test_a_busy_or_lost_hsm_has_one_exception_in_every_call(errors, call, code, exception):
    with pytest.raises(java(f"{EXCEPTIONS}.{exception}")):
        getattr(errors, call)(refusal(code))


def test_a_login_has_that_exception_only_if_the_hsm_is_busy(errors):
    assert errors.login(refusal(ReturnCode.DEVICE_REMOVED)).getClass().getSimpleName() == "LoginException"
    with pytest.raises(java(f"{EXCEPTIONS}.InternalException")):
        errors.login(refusal(ReturnCode.DEVICE_BUSY))
