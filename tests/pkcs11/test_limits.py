"""Limits for C programs on the work and the memory of the daemon."""

from __future__ import annotations

import time

import pytest
from engine.keys import new_aes, refused

from bridge.contract.requests import RequestContext
from bridge.engine import ReturnCode, Session
from bridge.engine.limits import MAX_DATA_BYTES
from bridge.pkcs11.application import Application
from bridge.pkcs11.attributes import long_bytes

CLASS, KEY_TYPE, MODULUS, PUBLIC_EXPONENT, PRIVATE_EXPONENT = 0x00, 0x100, 0x120, 0x122, 0x123
SHA256, AES_GCM = 0x250, 0x1087


@pytest.fixture
def calls(session: Session) -> Application:
    """The calls of a program whose user is logged in."""
    return Application(RequestContext(session, "/nonexistent"), {})


def private_key(size: int) -> tuple[object, ...]:
    """Return the template of an RSA key without its primes, which take the longer to find the larger it is."""
    number = b"\xff" * size
    numbers = {MODULUS: number, PUBLIC_EXPONENT: b"\1\0\1", PRIVATE_EXPONENT: number}
    return ((CLASS, long_bytes(3)), (KEY_TYPE, long_bytes(0)), *numbers.items())


def test_no_program_keeps_it_busy_with_a_key_that_none_can_have(calls: Application) -> None:
    begun = time.process_time()
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID):
        calls.create_object(1, private_key(1100))
    assert time.process_time() - begun < 0.5


def test_a_stranger_has_it_work_with_no_key_at_all(
    calls: Application, session: Session, monkeypatch: pytest.MonkeyPatch
) -> None:
    session.logout()
    monkeypatch.setattr("bridge.pkcs11.objects.import_template", lambda _: pytest.fail("it has begun"))
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        calls.create_object(1, private_key(256))


def test_it_keeps_only_so_many_sessions(calls: Application) -> None:
    for number in range(1024):
        calls.begin(number, "digest", (SHA256, None), 0)
    with refused(ReturnCode.SESSION_COUNT):
        calls.begin(1024, "digest", (SHA256, None), 0)
    calls.close_session(7)
    calls.begin(1024, "digest", (SHA256, None), 0)


def test_it_keeps_only_so_much_data(calls: Application, session: Session) -> None:
    calls.begin(1, "encrypt", (AES_GCM, (bytes(12), 96, b"", 128)), new_aes(session))
    assert calls.process_part(1, "encrypt", bytes(MAX_DATA_BYTES), 0) == b""
    with refused(ReturnCode.DATA_LEN_RANGE):
        calls.process_part(1, "encrypt", b"x", 0)
