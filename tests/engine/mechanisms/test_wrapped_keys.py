"""Every kind of wrapping that AWS's `key wrap` has, in both directions against OpenSSL or pycryptodomex."""

import random
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

import pytest
from Cryptodome.Cipher import AES
from Cryptodome.Util.Padding import pad, unpad

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.mechanisms.parameters import Gcm, Oaep, Parameter, RsaAesKeyWrap
from support.engine.calls import import_template
from support.engine.samples import (
    AES_KEY,
    GENERIC_KEY,
    NO_PAD,
    ZERO_PAD,
    flipped,
    import_both,
    import_secret,
    new_aes,
    openssl,
    refused,
    software_rsa,
    value_of,
)
from support.paths import TESTS

M = MechanismType
SHA_256 = M.SHA256.value
KEY = bytes(range(32))
OAEP = "-pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256 -pkeyopt rsa_mgf1_md:sha256"
RSA_FOLDER = TESTS / "support/engine/rsa"


def aes(way: str, data: bytes, zero_pad: bool = False, key: bytes = KEY) -> bytes:
    """Wrap (``-e``) or unwrap (``-d``) with RFC 3394, or with RFC 5649."""
    cipher = "wrap-pad -iv A65959A6" if zero_pad else "wrap -iv A6A6A6A6A6A6A6A6"
    return openssl(f"enc -id-aes256-{cipher} {way} -K {key.hex()} -in /dev/stdin", data)  # 3.5 needs -in


def rsa(way: str, options: str, data: bytes) -> bytes:
    return openssl(f"pkeyutl {way} -inkey 2048.pem {options}", data, RSA_FOLDER)


def seal(data: bytes, tag_bits: int = 128) -> bytes:
    """Return IV, AES-GCM ciphertext and tag."""
    cipher = AES.new(KEY, AES.MODE_GCM, nonce=bytes(range(1, 13)), mac_len=tag_bits // 8).update(b"aad")
    return cipher.nonce + b"".join(cipher.encrypt_and_digest(data))


def unseal(wrapped: bytes, tag_bits: int = 128) -> bytes:
    tag = tag_bits // 8
    cipher = AES.new(KEY, AES.MODE_GCM, nonce=wrapped[:12], mac_len=tag).update(b"aad")
    return cipher.decrypt_and_verify(wrapped[12:-tag], wrapped[-tag:])


class Kind(NamedTuple):
    """A mechanism, and how to wrap and unwrap with it outside the HSM; ``limit`` is the longest value."""

    mechanism: MechanismType
    parameter: Parameter | None
    wrap: Callable[[bytes], bytes]
    unwrap: Callable[[bytes], bytes]
    limit: int = 16_000


KINDS = [
    Kind(M.AES_GCM, Gcm(b"", b"aad"), seal, unseal),
    Kind(M.CLOUDHSM_AES_GCM, Gcm(b"", b"aad"), seal, unseal),
    Kind(NO_PAD, None, partial(aes, "-e"), partial(aes, "-d")),
    Kind(ZERO_PAD, None, partial(aes, "-e", zero_pad=True), partial(aes, "-d", zero_pad=True)),
    Kind(
        M.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD,
        None,
        lambda data: aes("-e", pad(data, 8)),
        lambda data: unpad(aes("-d", data), 8),
    ),
    Kind(
        M.RSA_AES_KEY_WRAP,
        RsaAesKeyWrap(256, SHA_256, SHA_256),
        lambda data: rsa("-encrypt", OAEP, KEY) + aes("-e", data, True),
        lambda data: aes("-d", data[256:], True, rsa("-decrypt", OAEP, data[:256])),
    ),
    Kind(M.RSA_PKCS_OAEP, Oaep(SHA_256, SHA_256), partial(rsa, "-encrypt", OAEP), partial(rsa, "-decrypt", OAEP), 190),
    Kind(M.RSA_PKCS, None, partial(rsa, "-encrypt", ""), partial(rsa, "-decrypt", ""), 245),
]
PAYLOADS = [
    (KeyType.AES, ObjectClass.SECRET_KEY),
    (KeyType.DES3, ObjectClass.SECRET_KEY),
    *((key_type, ObjectClass.PRIVATE_KEY) for key_type in (KeyType.RSA, KeyType.EC, KeyType.EC_EDWARDS)),
]


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.mechanism.name)
@pytest.mark.parametrize(("key_type", "object_class"), PAYLOADS, ids=lambda value: value.name)
def test_keys_wrapped_here_unwrap_elsewhere_and_back(session, kind, key_type, object_class):
    template = import_template(key_type, object_class)
    value = template.get(Attribute.VALUE) or template[Attribute.PRIVATE_KEY_INFO]
    payload = session.import_key(template)
    if kind.mechanism.name.startswith("RSA"):
        wrapping, unwrapping = import_both(session, software_rsa())
    else:
        wrapping = import_secret(session, KEY)
        unwrapping = wrapping

    if len(value) > kind.limit or (kind.mechanism is NO_PAD and len(value) % 8):
        with refused(ReturnCode.KEY_SIZE_RANGE, "multiple of 8" if kind.mechanism is NO_PAD else str(kind.limit)):
            session.wrap(wrapping, kind.mechanism, payload, kind.parameter)
        return
    assert kind.unwrap(session.wrap(wrapping, kind.mechanism, payload, kind.parameter)) == value
    wrapped = kind.wrap(value)
    parameter = kind.parameter
    if kind.mechanism is M.AES_GCM:  # its IV is in the parameter
        parameter = Gcm(wrapped[:12], b"aad")
        wrapped = wrapped[12:]

    given = {Attribute.CLASS: object_class, Attribute.KEY_TYPE: key_type}
    handle = session.unwrap(unwrapping, kind.mechanism, wrapped, given, parameter)
    assert value_of(session, handle) == value
    assert session.attributes(handle)[Attribute.CHECK_VALUE] == session.attributes(payload)[Attribute.CHECK_VALUE]


@pytest.mark.parametrize(
    ("hash_", "limit"),
    [(None, 245), (M.SHA_1, 214), (M.SHA224, 198), (M.SHA256, 190), (M.SHA384, 158), (M.SHA512, 126)],
)
def test_rsa_wraps_only_keys_that_fit_the_modulus(session, hash_, limit):
    public, private = import_both(session, software_rsa())
    mechanism, parameter = (M.RSA_PKCS, None) if hash_ is None else (M.RSA_PKCS_OAEP, Oaep(hash_, hash_))
    value = random.Random(limit).randbytes(limit + 1)
    fits, too_long = (import_secret(session, value[:size], KeyType.GENERIC_SECRET) for size in (limit, limit + 1))
    wrapped = session.wrap(public, mechanism, fits, parameter)
    assert value_of(session, session.unwrap(private, mechanism, wrapped, GENERIC_KEY, parameter)) == value[:limit]
    with refused(ReturnCode.KEY_SIZE_RANGE, str(limit), str(limit + 1)):
        session.wrap(public, mechanism, too_long, parameter)


@pytest.mark.parametrize("mechanism", [M.AES_GCM, M.CLOUDHSM_AES_GCM], ids=lambda number: number.name)
@pytest.mark.parametrize("bits", [64, 96, 104, 112, 120, 128])
def test_a_gcm_wrap_may_have_a_shorter_tag(session, mechanism, bits):
    by = import_secret(session, KEY)
    value = random.Random(bits).randbytes(32)

    def unwrap(wrapped: bytes, tag_bits: int = bits) -> int:
        iv = wrapped[:12] if mechanism is M.AES_GCM else b""
        return session.unwrap(by, mechanism, wrapped[len(iv) :], AES_KEY, Gcm(iv, b"aad", tag_bits))

    wrapped = session.wrap(by, mechanism, import_secret(session, value), Gcm(b"", b"aad", bits))
    assert len(wrapped) == 12 + len(value) + bits // 8
    assert unseal(wrapped, bits) == value
    for blob in (wrapped, seal(value, bits)):
        assert value_of(session, unwrap(blob)) == value
    for wrong in (flipped(wrapped), flipped(wrapped, 20)):
        with refused(ReturnCode.WRAPPED_KEY_INVALID, "tag does not match"):
            unwrap(wrong)
    with refused(ReturnCode.WRAPPED_KEY_INVALID):
        unwrap(wrapped, 96 if bits == 64 else 64)
    with refused(ReturnCode.WRAPPED_KEY_LEN_RANGE, f"tag of {bits // 8} bytes"):
        unwrap(wrapped[: 12 + bits // 8 - 1])


@pytest.mark.parametrize("bits", [0, 8, 32, 56, 63, 72, 136, 2**32 - 1])
def test_other_tags_are_refused(session, bits):
    by = import_secret(session, KEY)
    payload = new_aes(session)
    for mechanism in (M.AES_GCM, M.CLOUDHSM_AES_GCM):
        with refused(ReturnCode.MECHANISM_PARAM_INVALID, "64, 96, 104, 112, 120 or 128", str(bits)):
            session.wrap(by, mechanism, payload, Gcm(b"", b"", bits))
        with refused(ReturnCode.MECHANISM_PARAM_INVALID, "64, 96, 104, 112, 120 or 128", str(bits)):
            session.unwrap(by, mechanism, bytes(60), AES_KEY, Gcm(bytes(12), b"", bits))


def test_the_hsm_makes_the_iv_of_every_wrap(session):
    by = import_secret(session, KEY)
    payload = new_aes(session)
    for mechanism in (M.AES_GCM, M.CLOUDHSM_AES_GCM):
        ivs = {session.wrap(by, mechanism, payload, Gcm(bytes(12), b""))[:12] for _ in range(50)}
        assert len(ivs) == 50
        assert bytes(12) not in ivs
