"""MACs in every JCA form, and their refusals."""

import hmac
from typing import Any

import jpype
import pytest
from cryptography.hazmat.primitives.ciphers.algorithms import AES
from cryptography.hazmat.primitives.cmac import CMAC
from hypothesis import given, settings
from hypothesis import strategies as st

from provider.accounts import Jvm
from provider.jca import (
    DATA,
    EXCEPTIONS,
    HSM,
    ILLEGAL_STATE,
    INVALID_KEY,
    INVALID_PARAMETER,
    generate,
    instance,
    java,
    refused,
)
from provider.maps import all_keys, jbytes, null, secret_key

LENGTHS = {"HmacSHA1": 20, "HmacSHA224": 28, "HmacSHA256": 32, "HmacSHA384": 48, "HmacSHA512": 64, "AESCMAC": 16}
KEY = bytes(range(32))
both_kinds = pytest.mark.parametrize("algorithm", ["HmacSHA256", "AESCMAC"])


def mac(algorithm: str, key: Any = None, provider: Any = HSM) -> Any:
    one = instance("Mac", algorithm, provider)
    if key is not None:
        one.init(key)
    return one


def software(value: bytes, algorithm: str = "RAW") -> Any:
    return java("javax.crypto.spec.SecretKeySpec")(value, algorithm)


def expected(algorithm: str, key: bytes, data: bytes) -> bytes:
    """Compute a code in Python."""
    if algorithm != "AESCMAC":
        return hmac.digest(key, data, algorithm.removeprefix("Hmac").lower())
    code = CMAC(AES(key))
    code.update(data)
    return code.finalize()


@pytest.fixture(scope="module")
def keys(jvm: Jvm) -> dict[str, Any]:
    """Keys of the HSM with the value KEY, by the name of their algorithm."""
    return {name: secret_key(HSM, KEY, name) for name in ("AES", "GenericSecret", "HmacSHA1")}


def test_endless_message_is_refused_before_it_fills_the_memory(keys):
    one = mac("HmacSHA256", keys["AES"])
    with refused(f"{EXCEPTIONS}.ProviderException", "16288"):
        for _ in range(1000):
            one.update(jbytes(bytes(10_000)))
    assert bytes(one.doFinal(DATA)) == expected("HmacSHA256", KEY, DATA)


@settings(max_examples=15)
@given(length=st.sampled_from([65_535, 65_536, 65_537, 131_073]) | st.integers(0, 70_000))
def test_cmac_accepts_long_messages(keys, length):
    data = DATA * (length // len(DATA)) + bytes(length % len(DATA))
    one = mac("AESCMAC", keys["AES"])
    for start in range(0, length, 50_000):
        one.update(jbytes(data[start : start + 50_000]))
    assert bytes(one.doFinal()) == expected("AESCMAC", KEY, data)


@both_kinds
def test_data_may_come_in_any_form(keys, algorithm):
    one = mac(algorithm, keys["AES"])
    code = expected(algorithm, KEY, DATA)
    for byte in DATA:
        one.update(jpype.JByte(byte))
    assert bytes(one.doFinal()) == code
    one.update(jbytes(b"##" + DATA + b"#"), 2, 10)
    one.update(jbytes(DATA), 10, 0)
    assert bytes(one.doFinal(DATA[10:])) == code
    one.update(java("java.nio.ByteBuffer").wrap(jbytes(DATA)).asReadOnlyBuffer())
    assert bytes(one.doFinal()) == code


@pytest.mark.parametrize("algorithm", LENGTHS)
def test_mac_has_its_length_and_value(keys, algorithm):
    one = mac(algorithm, keys["HmacSHA1" if "Hmac" in algorithm else "AES"])
    assert one.getMacLength() == LENGTHS[algorithm]
    assert bytes(one.doFinal(DATA)) == expected(algorithm, KEY, DATA)


@both_kinds
def test_mac_object_can_be_reused(keys, algorithm):
    one = mac(algorithm, keys["AES"])
    for data in (DATA, b"", DATA[::-1]):
        assert bytes(one.doFinal(data)) == expected(algorithm, KEY, data)
    one.update(jbytes(b"dropped"))
    one.reset()
    assert bytes(one.doFinal(DATA)) == expected(algorithm, KEY, DATA)
    one.update(jbytes(b"dropped too"))
    one.init(secret_key(HSM, KEY[::-1]))
    assert bytes(one.doFinal(DATA)) == expected(algorithm, KEY[::-1], DATA)
    with refused("java.lang.CloneNotSupportedException"):
        one.clone()


def test_refused_init_leaves_no_key(keys, pairs):
    one = mac("HmacSHA256", keys["AES"])
    with refused(INVALID_KEY):
        one.init(pairs["EC"].getPrivate())
    with refused(ILLEGAL_STATE):
        one.doFinal(DATA)
    one.init(keys["AES"])
    assert bytes(one.doFinal(DATA)) == expected("HmacSHA256", KEY, DATA)


def test_wrong_keys_and_parameters_are_refused(keys, pairs):
    desede = instance("KeyGenerator", "DESede").generateKey()
    for algorithm, key in [
        ("HmacSHA256", pairs["RSA"].getPrivate()),
        ("HmacSHA256", pairs["EC"].getPublic()),
        ("HmacSHA256", desede),
        ("AESCMAC", desede),
        ("AESCMAC", keys["GenericSecret"]),
        ("AESCMAC", keys["HmacSHA1"]),
        ("AESCMAC", null("java.security.Key")),
    ]:
        with refused(INVALID_KEY, "needs a secret key"):
            instance("Mac", algorithm).init(key)
    specification = java("javax.crypto.spec.IvParameterSpec")(bytes(16))
    with refused(INVALID_PARAMETER, "no parameters"):
        mac("HmacSHA256").init(keys["AES"], specification)


@both_kinds
def test_software_key_is_imported_while_in_use(account, algorithm):
    before = all_keys(account.provider)
    one = mac(algorithm, software(KEY, "AES"), account.provider)
    assert bytes(one.doFinal(DATA)) == expected(algorithm, KEY, DATA)
    assert len(all_keys(account.provider)) == len(before) + 1
    one.init(software(KEY[::-1]))
    assert bytes(one.doFinal(DATA)) == expected(algorithm, KEY[::-1], DATA)
    assert len(all_keys(account.provider)) == len(before) + 1
    with refused(INVALID_KEY):
        one.init(generate("EC", "SunEC").getPrivate())
    assert all_keys(account.provider) == before
