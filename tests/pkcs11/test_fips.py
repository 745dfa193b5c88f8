"""Return codes for C programs in FIPS mode, as AWS's library was seen to answer."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from conftest import PASSWORDS, log_in
from engine.keys import refused

from bridge.contract.requests import RequestContext
from bridge.engine import ReturnCode
from bridge.engine.curves import ED25519_PARAMS, curve_named
from bridge.engine.settings import Mode
from bridge.pkcs11.application import Application
from bridge.pkcs11.attributes import long_bytes
from bridge.store import create_home, open_home

SESSION = 1
"""One that may write."""
EC_PARAMS, SIGN, DECRYPT, VALUE_LEN, MODULUS_BITS, EXPONENT = 0x180, 0x108, 0x105, 0x161, 0x121, 0x122
YES = b"\1"


@pytest.fixture(scope="module")
def calls(tmp_path_factory: pytest.TempPathFactory, quick_passwords: None) -> Iterator[Application]:
    """The calls of a program of alice's."""
    home = tmp_path_factory.mktemp("fips") / "home"
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"], mode=Mode.FIPS)
    hsm = open_home(home)
    yield Application(RequestContext(log_in(hsm, "alice"), str(home)), {})
    hsm.close()


def test_keys_that_it_forbids(calls: Application) -> None:
    with refused(ReturnCode.FUNCTION_FAILED):
        calls.generate_key(SESSION, (0x131, None), ())
    with refused(ReturnCode.FUNCTION_FAILED):
        calls.generate_key(SESSION, (0x350, None), ((VALUE_LEN, long_bytes(1)),))
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID):
        calls.generate_key_pair(SESSION, (0x1040, None), ((EC_PARAMS, ED25519_PARAMS),), ())
    with refused(ReturnCode.MECHANISM_INVALID):  # as in every mode
        calls.generate_key(SESSION, (0x1081, None), ((VALUE_LEN, long_bytes(16)),))


def test_signatures_that_it_forbids(calls: Application) -> None:
    params = curve_named("secp256r1").params
    _, private = calls.generate_key_pair(SESSION, (0x1040, None), ((EC_PARAMS, params),), ((SIGN, YES),))
    with refused(ReturnCode.FUNCTION_FAILED):
        calls.begin(SESSION, "sign", (0x1042, None), private)


def test_it_finds_data_invalid_that_it_may_not_decrypt(calls: Application) -> None:
    template = ((MODULUS_BITS, long_bytes(2048)), (EXPONENT, b"\1\0\1"))
    _, private = calls.generate_key_pair(SESSION, (0, None), template, ((DECRYPT, YES),))
    calls.begin(SESSION, "decrypt", (1, None), private)
    with refused(ReturnCode.ENCRYPTED_DATA_INVALID):
        calls.process_whole(SESSION, "decrypt", bytes(256), 256)
