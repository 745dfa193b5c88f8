"""Key values as the engine stores them, and the attributes that follow from them."""

from __future__ import annotations

import hashlib
import re
from typing import cast

from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey, EllipticCurvePublicKey
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, RSAPublicKey
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
    load_der_private_key,
    load_der_public_key,
)

from bridge.der import OCTET_STRING, encode_value
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, ObjectClass, Value, number
from bridge.engine.keys.curves import ED25519_PARAMS, curve_name, curve_named
from bridge.engine.keys.parameter_sets import (
    BY_NUMBER,
    ML_KEM_SETS,
    MlDsaPrivateKey,
    MlDsaPublicKey,
    MlKemPrivateKey,
    MlKemPublicKey,
    parameter_set_of,
)
from bridge.engine.keys.secret import CHECK_VALUE_BYTES, check_value
from bridge.engine.limits import LEGACY_RSA_BITS, MAX_RSA_BITS, MIN_RSA_BITS, RSA_BITS_STEP

PrivateKey = RSAPrivateKey | EllipticCurvePrivateKey | Ed25519PrivateKey | MlDsaPrivateKey | MlKemPrivateKey
PublicKey = RSAPublicKey | EllipticCurvePublicKey | Ed25519PublicKey | MlDsaPublicKey | MlKemPublicKey
Key = PrivateKey | PublicKey | bytes


def load(object_class: ObjectClass, material: bytes) -> Key:
    """Parse the ``material`` of an :class:`HsmObject`, which the engine wrote itself."""
    if object_class is ObjectClass.SECRET_KEY:
        return material
    if object_class is ObjectClass.PUBLIC_KEY:
        return cast("PublicKey", load_der_public_key(material))
    # The key was checked at import, and the seal when it was read: checking again costs 30 ms a key.
    return cast("PrivateKey", load_der_private_key(material, None, unsafe_skip_rsa_key_validation=True))


def encode(key: Key) -> bytes:
    """Return a key's value in the form that the engine stores."""
    if isinstance(key, bytes):
        return key
    if isinstance(key, PublicKey):
        return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    return key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())


def type_of(key: PrivateKey | PublicKey) -> KeyType:
    """Return the type of a key pair's half."""
    if isinstance(key, RSAPrivateKey | RSAPublicKey):
        return KeyType.RSA
    if isinstance(key, EllipticCurvePrivateKey | EllipticCurvePublicKey):
        return KeyType.EC
    if isinstance(key, Ed25519PrivateKey | Ed25519PublicKey):
        return KeyType.EC_EDWARDS
    if isinstance(key, MlKemPrivateKey | MlKemPublicKey):
        return KeyType.ML_KEM
    return KeyType.ML_DSA


def describe(key: Key, key_type: KeyType | None = None) -> dict[Attribute, Value]:
    """Return the attributes that follow from a key's value; ``key_type`` is that of a secret key, AES by default."""
    if isinstance(key, bytes):
        if key_type is None:
            key_type = KeyType.AES
        return {
            Attribute.CLASS: ObjectClass.SECRET_KEY,
            Attribute.KEY_TYPE: key_type,
            Attribute.VALUE_LEN: len(key),
            Attribute.CHECK_VALUE: check_value(key_type, key),
        }

    if isinstance(key, PublicKey):
        return {Attribute.CLASS: ObjectClass.PUBLIC_KEY, **_describe_public(key)}
    return {Attribute.CLASS: ObjectClass.PRIVATE_KEY, **_describe_public(key.public_key())}


def _describe_public(key: PublicKey) -> dict[Attribute, Value]:
    info = encode(key)
    return {
        Attribute.KEY_TYPE: type_of(key),
        Attribute.PUBLIC_KEY_INFO: info,
        # Equal for both halves (user guide, "cloudhsm_cli-key-attributes-table").
        Attribute.CHECK_VALUE: hashlib.sha1(info, usedforsecurity=False).digest()[:CHECK_VALUE_BYTES],
        **_describe_numbers(key),
    }


def _describe_numbers(key: PublicKey) -> dict[Attribute, Value]:
    if isinstance(key, RSAPublicKey):
        numbers = key.public_numbers()
        return {
            Attribute.MODULUS: unsigned_bytes(numbers.n),
            Attribute.MODULUS_BITS: key.key_size,
            Attribute.PUBLIC_EXPONENT: unsigned_bytes(numbers.e),
        }

    if isinstance(key, EllipticCurvePublicKey):
        point = key.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
        return _describe_point(curve_named(key.curve.name).params, point)
    if isinstance(key, Ed25519PublicKey):
        return _describe_point(ED25519_PARAMS, key.public_bytes_raw())

    if isinstance(key, MlKemPublicKey):
        ml_kem_set = next(known for known in ML_KEM_SETS if isinstance(key, known.public_key))
        return {Attribute.PARAMETER_SET: ml_kem_set.number}
    return {Attribute.PARAMETER_SET: parameter_set_of(key).number}


def _describe_point(params: bytes, point: bytes) -> dict[Attribute, Value]:
    return {Attribute.EC_PARAMS: params, Attribute.EC_POINT: encode_value(OCTET_STRING, point)}


def unsigned_bytes(value: int) -> bytes:
    """Return a non-negative number as unsigned big-endian bytes without leading zeros, as PKCS#11 big integers are."""
    length = max(1, (value.bit_length() + 7) // 8)
    return value.to_bytes(length, "big")


def require_supported(key: object) -> None:
    """Refuse a kind of key that cannot be imported.

    Raises:
        HsmError: ``CURVE_NOT_SUPPORTED`` for its curve, ``KEY_TYPE_INCONSISTENT`` for its algorithm.
    """
    if isinstance(key, EllipticCurvePrivateKey | EllipticCurvePublicKey):
        curve_named(key.curve.name)
    if not isinstance(key, PrivateKey | PublicKey) or isinstance(key, MlKemPrivateKey | MlKemPublicKey):
        raise unsupported_error(re.sub("(Private|Public)Key$", "", type(key).__name__))


def unsupported_error(kind: str) -> HsmError:
    """Return the refusal of an unsupported kind of key."""
    return HsmError(
        ReturnCode.KEY_TYPE_INCONSISTENT,
        f"The HSM holds RSA, EC, Ed25519 and ML-DSA key pairs; {kind} is none of them.",
        finding="unsupported-key",
    )


def check_rsa_bits(bits: int, *, private: bool = False) -> None:
    """Refuse RSA sizes that CloudHSM lacks.

    Args:
        private: whether it is an imported private key, which may be smaller.

    Raises:
        HsmError: ``KEY_SIZE_RANGE``.
    """
    if bits in range(MIN_RSA_BITS, MAX_RSA_BITS + 1, RSA_BITS_STEP):
        return
    if private and bits in LEGACY_RSA_BITS:
        return

    rule = f"RSA keys have {MIN_RSA_BITS} to {MAX_RSA_BITS} bits in steps of {RSA_BITS_STEP}"
    if private:
        rule += f", imported private keys also {' or '.join(map(str, LEGACY_RSA_BITS))}"
    raise HsmError(ReturnCode.KEY_SIZE_RANGE, f"{rule}; {bits} bits were asked for.")


def size_name(attributes: Attributes) -> str:
    """Return a key's size as text: its bits, or the name of its curve or parameter set."""
    params = attributes.get(Attribute.EC_PARAMS)
    if isinstance(params, bytes):
        return curve_name(params)
    if Attribute.PARAMETER_SET in attributes:
        return BY_NUMBER[number(attributes, Attribute.PARAMETER_SET)].name
    if Attribute.MODULUS_BITS in attributes:
        return str(number(attributes, Attribute.MODULUS_BITS))
    return str(8 * number(attributes, Attribute.VALUE_LEN))
