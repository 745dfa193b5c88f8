"""Keys derived through a ``SecretKeyFactory``: counter KDFs with AES-CMAC and HMAC, and HKDF, against cryptography."""

from collections.abc import Callable
from functools import partial
from typing import Any

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.algorithms import AES
from cryptography.hazmat.primitives.cmac import CMAC
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.kdf.kbkdf import KBKDFHMAC, CounterLocation, Mode

from provider.accounts import Jvm
from provider.jca import DATA, HSM, INVALID_SPEC, instance, java, refused
from provider.maps import PROVIDER, all_keys, attributes, choice, clear_extraction, jbytes, secret_key
from support.engine.samples import HASHES

BASE = bytes(range(32))


def factory(algorithm: str, provider: Any = HSM) -> Any:
    return instance("SecretKeyFactory", algorithm, provider)


def counter(base: Any, bits: int, prefix: bytes | None, suffix: bytes | None, **given: Any) -> Any:
    before, after = (None if part is None else jbytes(part) for part in (prefix, suffix))
    data = java(f"{PROVIDER}.AesCmacKdfFixedInputData")(bits, before, after)
    return java(f"{PROVIDER}.AesCmacKdfParameterSpec")(attributes(**given), data, base)


def hkdf(base: Any, hash_: str, salt: bytes | None, info: bytes | None, **given: Any) -> Any:
    salted, informed = (None if part is None else jbytes(part) for part in (salt, info))
    return java(f"{PROVIDER}.spec.HkdfParameterSpec")(hash_, salted, informed, attributes(**given), base)


def hmac_kdf(
    base: Any, hash_: str, label: bytes | None, context: bytes | None, widths: tuple[int, int] = (32, 32), **given: Any
) -> Any:
    labelled, placed = (None if part is None else jbytes(part) for part in (label, context))
    data = java(f"{PROVIDER}.spec.HmacKdfFixedInputData")(widths[0], labelled, placed, widths[1])
    return java(f"{PROVIDER}.spec.HmacKdfParameterSpec")(attributes(**given), hash_, data, base)


def reference_kdf(key: bytes, bits: int, prefix: bytes, suffix: bytes, length: int) -> bytes:
    """Derive a key by NIST SP 800-108, section 4.1."""
    derived = b""
    for index in range(1, -(-length // 16) + 1):
        code = CMAC(AES(key))
        code.update(prefix + index.to_bytes(bits // 8, "big") + suffix)
        derived += code.finalize()
    return derived[:length]


@pytest.fixture(scope="module")
def base(jvm: Jvm) -> Any:
    return secret_key(HSM, BASE, DERIVE=True, LABEL="base")


@pytest.mark.parametrize(
    ("bits", "prefix", "suffix"), [(8, b"", DATA), (16, None, DATA), (24, DATA, None), (32, b"a", b"b")]
)
def test_counter_kdf_follows_the_standard(jvm, base, bits, prefix, suffix):
    for name, size in [("AES", 128), ("AES", 256), ("DESede", 192), ("GenericSecret", 800), ("HmacSHA1", 160)]:
        key = factory(name).generateSecret(counter(base, bits, prefix, suffix, SIZE=size))
        assert key.getAlgorithm() == name
        expected = reference_kdf(BASE, bits, prefix or b"", suffix or b"", size // 8)
        with clear_extraction(jvm.hsm):
            value = bytes(key.getEncoded())
        if name == "DESede":
            value, expected = (bytes(byte & 0xFE for byte in one) for one in (value, expected))
        assert value == expected


def test_hashes_are_named_in_any_spelling(jvm, base):
    for spelling in ("SHA-384", "SHA384", "sha-384"):
        key = factory("GenericSecret").generateSecret(hkdf(base, spelling, None, b"info", SIZE=256))
        with clear_extraction(jvm.hsm):
            assert bytes(key.getEncoded()) == HKDF(hashes.SHA384(), 32, b"", b"info").derive(BASE)


@pytest.fixture(scope="module")
def generic(jvm: Jvm) -> Any:
    return secret_key(HSM, BASE, "GenericSecret", DERIVE=True, LABEL="generic")


@pytest.mark.parametrize("name", HASHES)
@pytest.mark.parametrize("widths", [(32, 32), (16, 64)])
def test_hmac_kdf_matches_cryptography(jvm, generic, name, widths):
    sizes = (width // 8 for width in widths)
    first = CounterLocation.BeforeFixed
    kdf = KBKDFHMAC(HASHES[name], Mode.CounterMode, 100, *sizes, first, b"label", b"context", None)
    spec = hmac_kdf(generic, name, b"label", b"context", widths, SIZE=800)
    key = factory("GenericSecret").generateSecret(spec)
    with clear_extraction(jvm.hsm):
        assert bytes(key.getEncoded()) == kdf.derive(BASE)


def test_invalid_hmac_kdf_parameters_are_refused(jvm, generic):
    for wrong, texts in [
        (hmac_kdf(generic, "MD5", None, None, SIZE=128), ["no hash MD5"]),
        (hmac_kdf(generic, "SHA-256", None, None, (8, 32), SIZE=128), ["16 or 32 bits"]),
        (hmac_kdf(generic, "SHA-256", None, None, (32, 24), SIZE=128), ["8, 16, 32 or 64 bits"]),
        (hmac_kdf(generic, "SHA-256", None, None, (32, 8), SIZE=256), ["256", "8 bits"]),
        (hmac_kdf(secret_key(HSM, BASE, "GenericSecret"), "SHA-1", None, None, SIZE=128), ["DERIVE"]),
    ]:
        with refused(INVALID_SPEC, *texts):
            factory("AES").generateSecret(wrong)
    for key, hash_ in ((None, "SHA-1"), (generic, None)):
        with refused("java.lang.NullPointerException", "is null"):
            hmac_kdf(key, hash_, None, None)  # type: ignore[arg-type]


def test_derived_key_gets_its_attributes_and_natural_size(jvm, account):
    base = secret_key(account.provider, BASE, DERIVE=True)
    makers: list[Callable[..., Any]] = [partial(counter, base, 8, b"", b"x"), partial(hkdf, base, "SHA-1", None, None)]
    for make in makers:
        for name, size in [("DESede", 24), ("HmacSHA1", 20), ("HmacSHA384", 48)]:
            key = factory(name, account.provider).generateSecret(make(EXTRACTABLE=False, LABEL="derived"))
            assert key.getAlgorithm() == name
            assert 'label "derived"' in str(key)
            with clear_extraction(jvm.hsm):
                assert key.getEncoded() is None
            key = factory(name, account.provider).generateSecret(make())
            with clear_extraction(jvm.hsm):
                assert len(bytes(key.getEncoded())) == size


def test_invalid_kdf_parameters_are_refused(jvm, base):
    for wrong, texts in [
        (counter(base, 8, b"", b"x"), ["lack SIZE"]),
        (counter(base, 8, b"", b"x", SIZE=136), ["128, 192 or 256"]),
        (counter(base, 8, b"", b"x", SIZE=129), ["SIZE", "multiple of 8"]),
        (counter(base, 12, b"", b"x", SIZE=128), ["8, 16, 24 or 32"]),
        (counter(base, 8, b"", b"x", SIZE=128, KEY_TYPE=choice("KeyType", "DESEDE")), ["KEY_TYPE"]),
        (hkdf(base, "MD5", None, None, SIZE=128), ["no hash MD5"]),
        (hkdf(base, "SHA-1", None, None, SIZE=64), ["128, 192 or 256"]),
    ]:
        with refused(INVALID_SPEC, *texts):
            factory("AES").generateSecret(wrong)


def test_nulls_are_refused_at_once(jvm, base):
    with refused("java.lang.NullPointerException", "baseKey is null"):
        hkdf(None, "SHA-1", None, None)
    with refused("java.lang.NullPointerException", "hash is null"):
        hkdf(base, None, None, None)  # type: ignore[arg-type]


def test_software_base_key_is_imported_only_for_the_derivation(jvm, account):
    software = java("javax.crypto.spec.SecretKeySpec")(BASE, "AES")
    key = factory("AES", account.provider).generateSecret(counter(software, 8, b"", DATA, SIZE=256))
    with clear_extraction(jvm.hsm):
        assert bytes(key.getEncoded()) == reference_kdf(BASE, 8, b"", DATA, 32)
    assert all_keys(account.provider) == [str(key)]
