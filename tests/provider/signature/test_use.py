"""The states of a ``Signature``, and its refusals."""

from typing import Any

import jpype
import pytest

from provider.jca import (
    DATA,
    HSM,
    INVALID_KEY,
    SIGNATURE_ERROR,
    java,
    key_algorithm,
    refused,
    sign,
    signature,
    software_provider,
    verifies,
)
from provider.maps import all_keys, null

raw_and_hashed = pytest.mark.parametrize(
    "algorithm", ["NONEwithRSA", "SHA256withRSA", "NONEwithECDSA", "SHA256withECDSA"]
)
both_keys = pytest.mark.parametrize("algorithm", ["SHA256withRSA", "SHA256withECDSA"])


def update_by_byte(object_: Any) -> None:
    for byte in DATA:
        object_.update(jpype.JByte(byte))


def update_from_array_parts(object_: Any) -> None:
    surrounded = b"##" + DATA + b"#"
    object_.update(surrounded, 2, 10)
    object_.update(surrounded, 12, 0)
    object_.update(surrounded, 12, len(DATA) - 10)


def update_from_direct_buffer(object_: Any) -> None:
    buffer = java("java.nio.ByteBuffer").allocateDirect(len(DATA))
    buffer.put(DATA).flip()
    object_.update(buffer)
    assert buffer.remaining() == 0


@raw_and_hashed
@pytest.mark.parametrize("update", [update_by_byte, update_from_array_parts, update_from_direct_buffer])
def test_data_may_come_in_any_form(pairs, algorithm, update):
    pair = pairs[key_algorithm(algorithm)]
    one = signature(algorithm, HSM)
    one.initSign(pair.getPrivate())
    update(one)
    signed = bytes(one.sign())
    assert verifies(algorithm, pair.getPublic(), DATA, signed, HSM)
    one.initVerify(pair.getPublic())
    update(one)
    assert one.verify(signed)


@pytest.mark.parametrize("algorithm", ["SHA512withRSA", "SHA512withECDSA"])
def test_hashed_data_may_be_of_any_size(pairs, algorithm):
    pair = pairs[key_algorithm(algorithm)]
    for data in (b"", bytes(3_000_000)):
        signed = sign(algorithm, pair.getPrivate(), data, HSM)
        software = java("java.security.Signature").getInstance(algorithm)
        software.initVerify(pair.getPublic())
        software.update(data)
        assert software.verify(signed)


@raw_and_hashed
def test_signature_object_can_be_reused(pairs, algorithm):
    pair = pairs[key_algorithm(algorithm)]
    one = signature(algorithm, HSM)
    one.initSign(pair.getPrivate())
    signed = []
    for data in (DATA, DATA[::-1]):
        one.update(data)
        signed.append(bytes(one.sign()))
    one.initVerify(pair.getPublic())
    for data, expected in [(DATA, True), (DATA[::-1], False), (DATA, True)]:
        one.update(data)
        assert one.verify(signed[0]) is expected
    one.update(b"left over")
    one.initVerify(pair.getPublic())
    one.update(DATA[::-1])
    assert one.verify(signed[1])


@both_keys
def test_wrong_signature_is_false_and_malformed_one_raises(pairs, algorithm):
    pair = pairs[key_algorithm(algorithm)]
    signed = sign(algorithm, pair.getPrivate(), provider=HSM)
    flipped = signed[:-1] + bytes([signed[-1] ^ 1])
    assert not verifies(algorithm, pair.getPublic(), DATA, flipped, HSM)
    assert not verifies(algorithm, pair.getPublic(), b"", signed, HSM)
    for malformed in (b"", signed[:-1], signed + b"\0", bytes(70)):
        with refused(SIGNATURE_ERROR):
            verifies(algorithm, pair.getPublic(), DATA, malformed, HSM)


@both_keys
def test_init_recovers_after_a_failure(pairs, algorithm):
    pair = pairs[key_algorithm(algorithm)]
    one = signature(algorithm, HSM)
    with refused(SIGNATURE_ERROR):
        one.update(DATA)
    one.initSign(pair.getPrivate())
    one.update(DATA)
    with refused(INVALID_KEY):
        one.initSign(pairs["RSA" if key_algorithm(algorithm) == "EC" else "EC"].getPrivate())
    with refused(SIGNATURE_ERROR):
        one.sign()
    one.initSign(pair.getPrivate())
    one.update(DATA)
    assert verifies(algorithm, pair.getPublic(), DATA, bytes(one.sign()), HSM)


@both_keys
def test_software_key_is_imported_while_in_use(account, software_pairs, algorithm):
    pair = software_pairs[key_algorithm(algorithm)]
    one = signature(algorithm, account.provider)
    one.initSign(pair.getPrivate())
    one.update(DATA)
    signed = bytes(one.sign())
    assert verifies(algorithm, pair.getPublic(), DATA, signed, software_provider(algorithm))
    assert len(all_keys(account.provider)) == 1
    one.initVerify(pair.getPublic())
    one.update(DATA)
    assert one.verify(signed)
    assert len(all_keys(account.provider)) == 1
    with refused(INVALID_KEY):
        one.initSign(null("java.security.PrivateKey"))
    assert all_keys(account.provider) == []


@raw_and_hashed
def test_keys_of_another_kind_are_refused(pairs, algorithm):
    other = pairs["EC" if key_algorithm(algorithm) == "RSA" else "RSA"]
    one = signature(algorithm, HSM)
    with refused(INVALID_KEY, f"needs a key for {key_algorithm(algorithm)}"):
        one.initSign(other.getPrivate())
    with refused(INVALID_KEY, f"needs a key for {key_algorithm(algorithm)}"):
        one.initVerify(other.getPublic())
    null = jpype.JObject(None, java("java.security.PublicKey"))
    with refused(INVALID_KEY, "not null. No key was given", "see `hsmbridge keys`."):
        one.initVerify(null)


def test_raw_ecdsa_accepts_at_most_64_bytes(pairs):
    one = signature("NONEwithECDSA", HSM)
    one.initSign(pairs["EC"].getPrivate())
    one.update(bytes(65))
    with refused(SIGNATURE_ERROR, "signs a digest, not the message"):
        one.sign()
    one.update(bytes(range(64)))
    assert verifies("NONEwithECDSA", pairs["EC"].getPublic(), bytes(range(64)), bytes(one.sign()), "SunEC")
