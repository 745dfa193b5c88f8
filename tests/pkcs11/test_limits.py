"""The door's limits on work and memory, and its return codes in FIPS mode; without the native module."""

from collections.abc import Iterator
from contextlib import closing

import pytest

from bridge.contract.request_dispatch import RequestContext
from bridge.engine import ReturnCode, Session
from bridge.engine.keys.curves import ED25519_PARAMS
from bridge.engine.limits import MAX_DATA_BYTES
from bridge.engine.model.profiles import Mode
from bridge.pkcs11.application import Application
from bridge.pkcs11.attributes import long_bytes
from bridge.store import create_home, open_home
from support.engine.samples import P256, new_aes, refused
from support.users import PASSWORDS, log_in

CLASS = 0x00
KEY_TYPE = 0x100
MODULUS = 0x120
PUBLIC_EXPONENT = 0x122
PRIVATE_EXPONENT = 0x123
EC_PARAMS = 0x180
SIGN = 0x108
DECRYPT = 0x105
VALUE_LEN = 0x161
MODULUS_BITS = 0x121
SHA256 = 0x250
AES_GCM = 0x1087


@pytest.fixture
def calls(session: Session) -> Application:
    return Application(RequestContext(session, "/nonexistent"), {"behavior": "certificates"})


def private_key(size: int) -> tuple[object, ...]:
    """Return the template of an RSA key without its primes; the time to find them grows with its size."""
    number = b"\xff" * size
    numbers = {MODULUS: number, PUBLIC_EXPONENT: b"\1\0\1", PRIVATE_EXPONENT: number}
    return ((CLASS, long_bytes(3)), (KEY_TYPE, long_bytes(0)), *numbers.items())


def test_an_oversized_key_is_refused_quickly(calls, monkeypatch):
    monkeypatch.setattr("bridge.pkcs11.key_components.rsa_key", lambda *_: pytest.fail("it looks for the primes"))
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID):
        calls.create_object(1, private_key(1100))


def test_key_components_are_not_processed_before_login(calls, session, monkeypatch):
    session.logout()
    monkeypatch.setattr("bridge.pkcs11.objects.import_template", lambda _: pytest.fail("it has begun"))
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        calls.create_object(1, private_key(256))


def test_the_number_of_sessions_is_limited(calls):
    for number in range(1024):
        calls.begin(number, "digest", (SHA256, None), 0)
    with refused(ReturnCode.SESSION_COUNT):
        calls.begin(1024, "digest", (SHA256, None), 0)
    calls.close_session(7)
    calls.begin(1024, "digest", (SHA256, None), 0)


def test_buffered_data_is_limited(calls, session):
    calls.begin(1, "encrypt", (AES_GCM, (bytes(12), 96, b"", 128)), new_aes(session))
    assert calls.process_part(1, "encrypt", bytes(MAX_DATA_BYTES), 0) == b""
    with refused(ReturnCode.DATA_LEN_RANGE):
        calls.process_part(1, "encrypt", b"x", 0)


def test_too_many_certificates_fail_with_awss_code(calls):
    template = ((CLASS, long_bytes(1)), (0x80, long_bytes(0)), (0x101, b"subject"), (0x11, b"certificate"))
    for _ in range(60):
        calls.create_object(1, template)
    with refused(ReturnCode.FUNCTION_FAILED):
        calls.create_object(1, template)


@pytest.fixture(scope="module")
def fips(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Application]:
    home = tmp_path_factory.mktemp("fips") / "home"
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"], mode=Mode.FIPS)
    with closing(open_home(home)) as hsm:
        yield Application(RequestContext(log_in(hsm, "alice"), str(home)), {})


def test_fips_mode_refuses_keys_with_awss_codes(fips):
    with refused(ReturnCode.FUNCTION_FAILED):
        fips.generate_key(1, (0x131, None), ())
    with refused(ReturnCode.FUNCTION_FAILED):
        fips.generate_key(1, (0x350, None), ((VALUE_LEN, long_bytes(1)),))
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID):
        fips.generate_key_pair(1, (0x1040, None), ((EC_PARAMS, ED25519_PARAMS),), ())
    with refused(ReturnCode.MECHANISM_INVALID):  # as in every mode
        fips.generate_key(1, (0x1081, None), ((VALUE_LEN, long_bytes(16)),))


def test_fips_mode_refuses_ecdsa_with_sha1_with_awss_code(fips):
    _, private = fips.generate_key_pair(1, (0x1040, None), ((EC_PARAMS, P256),), ((SIGN, b"\1"),))
    with refused(ReturnCode.FUNCTION_FAILED):
        fips.begin(1, "sign", (0x1042, None), private)


def test_fips_mode_reports_pkcs1_ciphertext_as_invalid(fips):
    template = ((MODULUS_BITS, long_bytes(2048)), (PUBLIC_EXPONENT, b"\1\0\1"))
    _, private = fips.generate_key_pair(1, (0, None), template, ((DECRYPT, b"\1"),))
    fips.begin(1, "decrypt", (1, None), private)
    with refused(ReturnCode.ENCRYPTED_DATA_INVALID):
        fips.process_whole(1, "decrypt", bytes(256), 256)
