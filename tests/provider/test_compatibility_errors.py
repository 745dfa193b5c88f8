"""Refusals have the exceptions and causes that the table "Errors" of ``docs/reference/jce.md`` lists."""

from collections.abc import Callable
from typing import Any

import pytest

from provider.accounts import FIPS, load_store, new_provider
from provider.cipher.ciphers import ENCRYPT, SECRET_KEY, UNWRAP, WRAP, cipher, encrypt, secret
from provider.compatibility import rows, word
from provider.jca import HSM, instance, java, sign, software_pair
from provider.maps import attributes, new_ec_pair, new_secret
from support.engine.samples import software_rsa

ZEROS = bytes(16)
KEY_WRAP = "AESWrap/ECB/ZeroPadding"


def wrap(wrapping: Any, key: Any) -> None:
    cipher(KEY_WRAP, WRAP, wrapping).wrap(key)


def unwrap_zeros(unwrapping: Any) -> None:
    cipher(KEY_WRAP, UNWRAP, unwrapping).unwrap(bytes(24), "AES", SECRET_KEY)


def mac(key: Any, data: bytes = ZEROS) -> None:
    one = instance("Mac", "HmacSHA256")
    one.init(key)
    one.doFinal(data)


def use_after_destruction() -> None:
    one = cipher("AES/ECB/NoPadding", ENCRYPT, new_secret(LABEL="destroyed meanwhile"))
    load_store(HSM).getKey("destroyed meanwhile", None).destroy()
    one.doFinal(ZEROS)


def encrypt_in_fips_mode() -> None:
    encrypt("RSA/ECB/PKCS1Padding", software_pair(software_rsa()).getPublic(), ZEROS, provider=FIPS)


SITUATIONS: dict[str, list[Callable[[], Any]]] = {
    "nobody is logged in": [lambda: new_secret("AES", new_provider())],
    "you sign with a key whose `SIGN` is false": [
        lambda: sign("SHA256withECDSA", new_ec_pair(SIGN=False).getPrivate(), provider=HSM)
    ],
    "you compute a MAC with a key whose `SIGN` is false": [lambda: mac(new_secret("HmacSHA256", SIGN=False))],
    "you encrypt with a key whose `ENCRYPT` is false": [
        lambda: encrypt("AES/ECB/NoPadding", new_secret(ENCRYPT=False), ZEROS)
    ],
    "you wrap with a key whose `WRAP` is false": [lambda: wrap(new_secret(WRAP=False), new_secret())],
    "you unwrap with a key whose `UNWRAP` is false": [lambda: unwrap_zeros(new_secret(UNWRAP=False))],
    "you wrap a key whose `EXTRACTABLE` is false": [lambda: wrap(new_secret(), new_secret(EXTRACTABLE=False))],
    "you wrap a key that has `WRAP_WITH_TRUSTED`, and the wrapping key is not trusted": [
        lambda: wrap(new_secret(), new_secret(WRAP_WITH_TRUSTED=True))
    ],
    "you unwrap bytes that were damaged or changed": [lambda: unwrap_zeros(new_secret())],
    'your cipher or MAC uses a key that somebody else has destroyed ("Key not found")': [use_after_destruction],
    "you give a MAC more data than its limit allows": [lambda: mac(new_secret("HmacSHA256"), bytes(16_289))],
    "you compute an HMAC with a key of more than 800 bytes": [lambda: mac(secret(bytes(801), "HmacSHA256"))],
    "you encrypt with a cipher that FIPS mode forbids": [encrypt_in_fips_mode],
    "you generate a key, and the attribute map already has a part of the key": [lambda: new_secret(VALUE=ZEROS)],
    "you generate a key, and the HSM refuses a value in the attribute map": [lambda: new_secret(LABEL="x" * 128)],
    "you import an RSA private key, and the attribute map lacks the private exponent": [
        lambda: instance("KeyFactory", "RSA").generatePrivate(attributes(MODULUS=bytes(256)))
    ],
    "you import a key, and the attribute map lacks any other part of the key": [
        lambda: instance("SecretKeyFactory", "AES").generateSecret(attributes(LABEL="lacking"))
    ],
    "you put a value of the wrong Java type into an attribute map": [lambda: attributes(SIZE="256")],
}
"""The calls that bring about each situation of the table."""

EXPECTED = {situation: row for row in rows("Errors") for situation in row["situations"].split("; ")}


@pytest.mark.usefixtures("fips")
@pytest.mark.parametrize("situation", sorted(EXPECTED.keys() | SITUATIONS.keys()))
def test_situation_raises_the_documented_exception(situation):
    row = EXPECTED[situation]
    for call in SITUATIONS[situation]:
        with pytest.raises(java("java.lang.Exception")) as caught:
            call()
        assert caught.value.getClass().getSimpleName() == word(row["exception"]), caught.value.getMessage()
        if word(row["cause"]):
            assert caught.value.getCause().getClass().getSimpleName() == word(row["cause"])
