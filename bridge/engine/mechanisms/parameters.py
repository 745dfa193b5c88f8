"""Parameters of mechanisms: typed values, and their encoding."""

from __future__ import annotations

import dataclasses
import struct
from dataclasses import dataclass
from enum import IntEnum
from typing import ClassVar, get_type_hints

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.limits import MAX_GCM_BYTES


@dataclass(frozen=True)
class Iv:
    """For CBC the initialisation vector, for CTR the counter block; as long as a block."""

    iv: bytes


@dataclass(frozen=True)
class Gcm:
    """For GCM (NIST SP 800-38D); to encrypt, ``iv`` is empty, because the HSM creates it.

    ``max_length`` is the most data that one operation accepts. It differs between CloudHSM's clients.
    """

    max_length: ClassVar[int] = MAX_GCM_BYTES

    iv: bytes
    aad: bytes
    tag_bits: int = 128


@dataclass(frozen=True)
class Oaep:
    """For RSA OAEP (RFC 8017, section 7.1); both hashes are ``CKM_`` numbers."""

    hash: int
    mgf_hash: int
    label: bytes = b""


@dataclass(frozen=True)
class RsaAesKeyWrap:
    """For ``CKM_RSA_AES_KEY_WRAP``: OAEP's fields, and the length of the temporary AES key in bits before them."""

    aes_bits: int
    hash: int
    mgf_hash: int
    label: bytes = b""


@dataclass(frozen=True)
class Pss:
    """For RSA PSS (RFC 8017, section 8.1); both hashes are ``CKM_`` numbers, the first that of the digest."""

    hash: int
    mgf_hash: int
    salt_length: int


@dataclass(frozen=True)
class Eddsa:
    """For EdDSA (RFC 8032): whether the data is the SHA-512 digest of Ed25519ph (1) or the message itself (0)."""

    prehashed: int


class EcdhKdf(IntEnum):
    """``CKD_`` numbers (PKCS#11 v3.1, section 6.3.16): no KDF, or that of ANSI X9.63 with a hash."""

    NULL = 1
    SHA1_KDF = 2
    SHA224_KDF = 5
    SHA256_KDF = 6
    SHA384_KDF = 7
    SHA512_KDF = 8


@dataclass(frozen=True)
class Ecdh:
    """For ``CKM_ECDH1_DERIVE`` (PKCS#11 v3.1, section 6.3.16); ``kdf`` is a ``CKD_`` number."""

    kdf: int
    shared_info: bytes
    public_key_info: bytes

    @property
    def plain(self) -> bool:
        """Whether there is no KDF (``CKD_NULL``), so that the result is the shared secret itself."""
        return self.kdf == EcdhKdf.NULL


@dataclass(frozen=True)
class CounterKdf:
    """For the counter mode of NIST SP 800-108 with AES-CMAC: each block's input is prefix, counter, suffix."""

    counter_bits: int
    prefix: bytes
    suffix: bytes


@dataclass(frozen=True)
class LabelledKdf:
    """For CloudHSM's counter KDF: each block's input is counter, label, a zero byte, context, length (NIST SP 800-108).

    ``prf`` is the ``CKM_`` number of an HMAC or of AES-CMAC. The only ``length_method`` is 1: all derived bits count.
    """

    prf: int
    counter_bits: int
    length_method: int
    length_bits: int
    label: bytes
    context: bytes


@dataclass(frozen=True)
class Hkdf:
    """For HKDF (RFC 5869), extract and expand; the hash is a ``CKM_`` number."""

    hash: int
    salt: bytes
    info: bytes


Parameter = Iv | Gcm | Oaep | RsaAesKeyWrap | Pss | Eddsa | Ecdh | CounterKdf | LabelledKdf | Hkdf
ParameterClass = type[Parameter]

_UINT32 = struct.Struct(">I")


def decode(kind: ParameterClass, encoded: bytes) -> Parameter:
    """Decode the fields in order: numbers as four bytes big-endian, byte strings after their length.

    Raises:
        HsmError: ``MECHANISM_PARAM_INVALID`` if bytes are missing, or left over.
    """
    values: list[int | bytes] = []
    position = 0
    for name, is_bytes in _fields(kind):
        if len(encoded) - position < _UINT32.size:
            raise _malformed_error(name)
        (number,) = _UINT32.unpack_from(encoded, position)
        position += _UINT32.size
        if not is_bytes:
            values.append(number)
            continue

        if len(encoded) - position < number:
            raise _malformed_error(name)
        values.append(encoded[position : position + number])
        position += number

    if position != len(encoded):
        raise _malformed_error("end")
    return kind(*values)  # type: ignore[arg-type] # _fields has checked the types


def encode(parameter: Parameter) -> bytes:
    """Return a parameter as :func:`decode` reads it.

    Raises:
        HsmError: ``MECHANISM_PARAM_INVALID`` for a number that is negative, or beyond four bytes.
    """
    encoded = b""
    for name, is_bytes in _fields(type(parameter)):
        value = getattr(parameter, name)
        try:
            if is_bytes:
                encoded += _UINT32.pack(len(value)) + value
            else:
                encoded += _UINT32.pack(value)
        except struct.error:
            raise HsmError(
                ReturnCode.MECHANISM_PARAM_INVALID,
                f"The field {name} of the mechanism's parameter is not from 0 to {2**32 - 1}.",
                finding=NO_FINDING,
            ) from None

    return encoded


_FIELDS: dict[ParameterClass, tuple[tuple[str, bool], ...]] = {}  # each field's name, and whether it holds bytes


def _fields(kind: ParameterClass) -> tuple[tuple[str, bool], ...]:
    if kind not in _FIELDS:
        hints = get_type_hints(kind)
        _FIELDS[kind] = tuple((item.name, hints[item.name] is bytes) for item in dataclasses.fields(kind))
    return _FIELDS[kind]


def _malformed_error(where: str) -> HsmError:
    return HsmError(
        ReturnCode.MECHANISM_PARAM_INVALID,
        f"The mechanism's parameter is malformed at its {where}.",
        finding=NO_FINDING,
    )
