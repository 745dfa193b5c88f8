"""Translate the paddings, modes and hashes of ``cryptography`` into the HSM's mechanisms."""

from __future__ import annotations

from typing import Any, NamedTuple

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding
from cryptography.hazmat.primitives.asymmetric.utils import Prehashed
from cryptography.hazmat.primitives.ciphers import modes
from cryptography.hazmat.primitives.padding import PKCS7

from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ReturnCode
from bridge.engine.keys.attributes import Attributes, key_type_of, number
from bridge.engine.mechanisms.parameters import Eddsa, Gcm, Iv, Oaep, Parameter, Pss
from bridge.engine.mechanisms.signature_encodings import digest_info

type SignatureScheme = ec.ECDSA | padding.AsymmetricPadding | hashes.HashAlgorithm | None
type Digest = hashes.HashAlgorithm | Prehashed | None
type CipherScheme = padding.AsymmetricPadding | modes.Mode | None

_HASHES = {
    "sha1": (MechanismType.SHA_1, MechanismType.SHA_1_HMAC),
    "sha224": (MechanismType.SHA224, MechanismType.SHA224_HMAC),
    "sha256": (MechanismType.SHA256, MechanismType.SHA256_HMAC),
    "sha384": (MechanismType.SHA384, MechanismType.SHA384_HMAC),
    "sha512": (MechanismType.SHA512, MechanismType.SHA512_HMAC),
}

_FOR_SIGNATURES = {
    KeyType.EC: "ec.ECDSA(hashes.SHA256())",
    KeyType.RSA: "padding.PKCS1v15() or padding.PSS(…), and then hashes.SHA256()",
    KeyType.GENERIC_SECRET: "hashes.SHA256(), for HMAC",
    KeyType.AES: "nothing, for CMAC, or hashes.SHA256(), for HMAC",
    KeyType.EC_EDWARDS: "nothing",
    KeyType.ML_DSA: "nothing",
}
_FOR_CIPHERS = {
    KeyType.RSA: "padding.OAEP(…) or padding.PKCS1v15()",
    KeyType.AES: "nothing, for AES-GCM, or modes.CTR(…); or modes.CBC(…) or modes.ECB(), and perhaps PKCS7(128)",
    KeyType.DES3: "modes.CBC(…) or modes.ECB(), and perhaps PKCS7(64)",
}


class Use(NamedTuple):
    """The arguments for an operation of a session."""

    mechanism: MechanismType
    data: bytes
    parameter: Parameter | None = None


def signature_use(key: Attributes, data: bytes, scheme: SignatureScheme, algorithm: Digest) -> Use:
    """Return how a key signs or verifies data.

    Raises:
        HsmError: ``MECHANISM_INVALID`` with the arguments that the type of key takes.
    """
    # cryptography offers no other way to read a padding than its private attributes.
    given: Any = scheme
    match key_type_of(key), scheme, algorithm:
        case KeyType.EC, ec.ECDSA(deterministic_signing=False), None:
            return Use(MechanismType.ECDSA, _digest(data, given.algorithm))
        case KeyType.RSA, padding.PKCS1v15(), hashes.HashAlgorithm() | Prehashed():
            return Use(MechanismType.RSA_PKCS, digest_info(_name(algorithm), _digest(data, algorithm)))
        case KeyType.RSA, padding.PSS(), hashes.HashAlgorithm() | Prehashed():
            digest = _digest(data, algorithm)
            salt = _salt_length(given._salt_length, key, digest)
            return Use(MechanismType.RSA_PKCS_PSS, digest, Pss(_hash(algorithm), _hash(given.mgf._algorithm), salt))
        case KeyType.EC_EDWARDS, None, None:
            return Use(MechanismType.EDDSA, data, Eddsa(prehashed=0))
        case KeyType.ML_DSA, None, None:
            return Use(MechanismType.ML_DSA, data)
        case KeyType.AES, None, None:
            return Use(MechanismType.AES_CMAC, data)
        case KeyType.AES | KeyType.GENERIC_SECRET, hashes.HashAlgorithm(), None:
            _, hmac = _HASHES[_name(given)]
            return Use(hmac, data)
    raise _wrong_scheme(key, "sign or verify", _FOR_SIGNATURES)


def cipher_use(key: Attributes, data: bytes, scheme: CipherScheme, padded: PKCS7 | None, associated: bytes) -> Use:
    """Return how a key encrypts or decrypts data.

    Raises:
        HsmError: as :func:`signature_use`; ``ARGUMENTS_BAD`` for associated data without AES-GCM.
    """
    if associated and not isinstance(scheme, modes.GCM | None):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, "Only AES-GCM has associated_data: leave it out.")

    given: Any = scheme
    key_type = key_type_of(key)
    suffix = "" if padded is None else "_PAD"
    block_bits = 128 if key_type is KeyType.AES else 64
    fits_block = padded is None or getattr(padded, "block_size", None) == block_bits

    match key_type, scheme, padded:
        case KeyType.RSA, padding.PKCS1v15(), None:
            return Use(MechanismType.RSA_PKCS, data)
        case KeyType.RSA, padding.OAEP(), None:
            oaep = Oaep(_hash(given.algorithm), _hash(given.mgf._algorithm), given._label or b"")
            return Use(MechanismType.RSA_PKCS_OAEP, data, oaep)
        case KeyType.AES, None, None:
            return Use(MechanismType.CLOUDHSM_AES_GCM, data, Gcm(b"", associated))
        case KeyType.AES, modes.GCM(), None:
            gcm = Gcm(bytes(given.initialization_vector), associated)
            return Use(MechanismType.AES_GCM, data + (given.tag or b""), gcm)
        case KeyType.AES, modes.CTR(), None:
            return Use(MechanismType.AES_CTR, data, Iv(bytes(given.nonce)))
        case KeyType.AES | KeyType.DES3, modes.CBC(), _ if fits_block:
            return Use(MechanismType[f"{key_type.name}_CBC{suffix}"], data, Iv(bytes(given.initialization_vector)))
        case KeyType.AES | KeyType.DES3, modes.ECB(), _ if fits_block:
            return Use(MechanismType[f"{key_type.name}_ECB{suffix}"], data)
    raise _wrong_scheme(key, "encrypt or decrypt", _FOR_CIPHERS)


def _wrong_scheme(key: Attributes, work: str, schemes: dict[KeyType, str]) -> HsmError:
    key_type = key_type_of(key)
    name = f"the {key_type.title} key {key[Attribute.LABEL]!r}"
    if key_type not in schemes:
        return HsmError(ReturnCode.MECHANISM_INVALID, f"The HSM cannot {work} with {name}: use another type of key.")
    return HsmError(ReturnCode.MECHANISM_INVALID, f"To {work} with {name}, pass after the data: {schemes[key_type]}.")


def _name(algorithm: Any) -> str:
    name: str = (algorithm._algorithm if isinstance(algorithm, Prehashed) else algorithm).name
    if name not in _HASHES:
        raise HsmError(ReturnCode.MECHANISM_INVALID, f"The HSM has no hash {name}: use one of {', '.join(_HASHES)}.")
    return name


def _hash(algorithm: Digest) -> MechanismType:
    mechanism, _ = _HASHES[_name(algorithm)]
    return mechanism


def _digest(data: bytes, algorithm: Any) -> bytes:
    if not isinstance(algorithm, Prehashed):
        return hashes.Hash.hash(algorithm, data)
    if len(data) != algorithm.digest_size:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE, f"With this Prehashed, pass a digest of {algorithm.digest_size} bytes."
        )
    return data


def _salt_length(given: object, key: Attributes, digest: bytes) -> int:
    if isinstance(given, int):
        return given
    if given is padding.PSS.DIGEST_LENGTH:
        return len(digest)
    if given is padding.PSS.MAX_LENGTH:  # RFC 8017, section 9.1.1
        return number(key, Attribute.MODULUS_BITS) // 8 - len(digest) - 2
    raise HsmError(ReturnCode.MECHANISM_PARAM_INVALID, "The HSM needs the salt's length: pass PSS.DIGEST_LENGTH.")
