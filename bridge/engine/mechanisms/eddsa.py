"""Ed25519 (RFC 8032): key pairs, Ed25519 and Ed25519ph."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType
from bridge.engine.keys.curves import ED25519_PARAMS
from bridge.engine.limits import MAX_ED25519_MESSAGE_BYTES
from bridge.engine.mechanisms.numbers import DataLimit, Mechanism, MechanismType, check_signature_length
from bridge.engine.mechanisms.parameters import Eddsa
from bridge.engine.model.profiles import FIPS_KEY_BANS

if TYPE_CHECKING:
    from Cryptodome.Hash.SHA512 import SHA512Hash

_KEYS = frozenset({KeyType.EC_EDWARDS})
_BAN = FIPS_KEY_BANS[KeyType.EC_EDWARDS]
_DIGEST_BYTES = 64
_SIGNATURE_BYTES = 64
_ORDER = 2**252 + 27742317777372353535851937790883648493
"""Of the group of Ed25519 (RFC 8032, section 5.1)."""


def _check_curve(template: Attributes) -> None:
    if template.get(Attribute.EC_PARAMS, ED25519_PARAMS) != ED25519_PARAMS:
        raise HsmError(
            ReturnCode.CURVE_NOT_SUPPORTED,
            "The one Edwards curve of the HSM is Ed25519; leave EC_PARAMS out, or give its DER object identifier.",
        )


def _generate_pair(template: Attributes) -> Ed25519PrivateKey:
    _check_curve(template)
    return Ed25519PrivateKey.generate()


def _sign(key: Ed25519PrivateKey, parameter: Eddsa, data: bytes) -> bytes:
    _check_input(parameter, data)
    if not parameter.prehashed:
        return key.sign(data)

    # Loading pycryptodomex takes as long as the rest of the engine, and few processes need it.
    from Cryptodome.Signature import eddsa

    private_key = eddsa.import_private_key(key.private_bytes_raw())
    return eddsa.new(private_key, "rfc8032").sign(_sha512(data))


def _verify(key: Ed25519PublicKey, parameter: Eddsa, data: bytes, signature: bytes) -> None:
    _check_input(parameter, data)
    check_signature_length(signature, _SIGNATURE_BYTES, "an Ed25519 key")
    if not parameter.prehashed:
        key.verify(signature, data)
        return

    # S must be below the order (RFC 8032, section 5.1.7). pycryptodomex lets the order itself pass.
    s = int.from_bytes(signature[_SIGNATURE_BYTES // 2 :], "little")
    if s >= _ORDER:
        raise InvalidSignature

    from Cryptodome.Signature import eddsa

    try:
        public_key = eddsa.import_public_key(key.public_bytes_raw())
        eddsa.new(public_key, "rfc8032").verify(_sha512(data), signature)
    except ValueError:
        raise InvalidSignature from None


def _sha512(value: bytes) -> SHA512Hash:
    """Wrap a finished digest in the hash object that pycryptodomex signs."""
    from Cryptodome.Hash import SHA512

    class Digest(SHA512.SHA512Hash):
        def __init__(self) -> None:
            """Skip the hash state, which is not needed."""

        def digest(self) -> bytes:
            return value

    return Digest()


def _check_input(parameter: Eddsa, data: bytes) -> None:
    if parameter.prehashed not in (0, 1):
        raise HsmError(
            ReturnCode.MECHANISM_PARAM_INVALID,
            f"EdDSA signs the message (0) or its digest (1); {parameter.prehashed} is neither.",
            finding=NO_FINDING,
        )

    if parameter.prehashed and len(data) != _DIGEST_BYTES:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE,
            f"Ed25519ph signs a SHA-512 digest, {_DIGEST_BYTES} bytes; {len(data)} were given.",
            finding=NO_FINDING,
        )
    if len(data) > MAX_ED25519_MESSAGE_BYTES:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE,
            f"Ed25519 signs messages of at most {MAX_ED25519_MESSAGE_BYTES:,} bytes; {len(data):,} were given. "
            "Ed25519ph signs longer ones.",
            finding="too-much-data",
            detail="Ed25519",
        )


def _data_limit(parameter: Eddsa) -> DataLimit | None:
    return None if parameter.prehashed else DataLimit("Ed25519", MAX_ED25519_MESSAGE_BYTES)


MECHANISMS = (
    Mechanism(
        MechanismType.EC_EDWARDS_KEY_PAIR_GEN, _KEYS, fips_ban=_BAN, check=_check_curve, generate_pair=_generate_pair
    ),
    Mechanism(MechanismType.EDDSA, _KEYS, Eddsa, fips_ban=_BAN, data_limit=_data_limit, sign=_sign, verify=_verify),
)
