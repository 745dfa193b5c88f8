"""Secret keys: their types, sizes and check values."""

from __future__ import annotations

from collections.abc import Callable, Container
from dataclasses import dataclass

from cryptography.hazmat.decrepit.ciphers.algorithms import TripleDES
from cryptography.hazmat.primitives.ciphers import BlockCipherAlgorithm, Cipher, algorithms, modes

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, number
from bridge.engine.limits import AES_KEY_BITS, DES3_KEY_BYTES, MAX_GENERIC_SECRET_BYTES
from bridge.quoting import one_of
from bridge.system.forks import on_fork

CHECK_VALUE_BYTES = 3


@dataclass(frozen=True)
class _Kind:
    """A type of secret key: its valid lengths in bytes, those in words, and its check value function."""

    lengths: Container[int]
    sizes: str
    check_value: Callable[[bytes], bytes]


def secret_type(value: object) -> KeyType:
    """Return the type of secret key that ``KEY_TYPE`` names.

    Raises:
        HsmError: ``KEY_TYPE_INCONSISTENT`` unless it is AES, triple DES or generic secret.
    """
    if not isinstance(value, int) or value not in _KINDS:
        raise HsmError(
            ReturnCode.KEY_TYPE_INCONSISTENT,
            "The type of a secret key is AES, triple DES or generic secret; another was asked for.",
            finding="unsupported-key",
        )
    return KeyType(value)


def check_length(key_type: KeyType, length: int) -> None:
    """Refuse a length in bytes that is invalid for the type.

    Raises:
        HsmError: ``KEY_SIZE_RANGE``.
    """
    kind = _KINDS[key_type]
    if length not in kind.lengths:
        finding = NO_FINDING if key_type is KeyType.AES else "unsupported-key"  # AES has no other sizes anywhere
        raise HsmError(
            ReturnCode.KEY_SIZE_RANGE, f"{kind.sizes}; this one would have {8 * length} bits.", finding=finding
        )


def requested_length(given: Attributes, longest: int) -> int:
    """Return ``VALUE_LEN`` of a key to generate or derive.

    Raises:
        HsmError: ``KEY_SIZE_RANGE`` unless it is 1 to ``longest`` bytes.
    """
    length = number(given, Attribute.VALUE_LEN)
    if not 0 < length <= longest:
        raise HsmError(ReturnCode.KEY_SIZE_RANGE, f"A new secret has 1 to {longest} bytes; {length} were asked for.")
    return length


def derived_length(given: Attributes, key_type: KeyType) -> int | None:
    """Return the length in bytes of a key to derive, or None for the whole secret.

    Raises:
        HsmError: ``KEY_SIZE_RANGE`` if ``VALUE_LEN`` is out of range.
    """
    if Attribute.VALUE_LEN in given:
        return requested_length(given, MAX_GENERIC_SECRET_BYTES)
    if key_type is KeyType.DES3:
        return DES3_KEY_BYTES
    return None


def check_value(key_type: KeyType, value: bytes) -> bytes:
    """Return a key's check value (user guide, "cloudhsm_cli-key-attributes-table").

    A generic secret has none: it may be a password, which three bytes of a digest would help to guess.
    """
    return _KINDS[key_type].check_value(value)


def _encrypted_zeros(algorithm: BlockCipherAlgorithm) -> bytes:
    # The check value is defined with ECB.
    encryptor = Cipher(algorithm, modes.ECB()).encryptor()  # noqa: S305
    zeros = bytes(algorithm.block_size // 8)
    return encryptor.update(zeros)[:CHECK_VALUE_BYTES]


# cryptography builds its table of ciphers at their first use, under a lock. A fork must wait until no other thread is
# doing that, or it would inherit the lock and hang at its own first cipher.
on_fork(before=lambda: _encrypted_zeros(algorithms.AES(bytes(16))))

_KINDS = {
    KeyType.AES: _Kind(
        [bits // 8 for bits in AES_KEY_BITS],
        f"AES keys have {one_of(AES_KEY_BITS)} bits",
        lambda value: _encrypted_zeros(algorithms.AES(value)),
    ),
    KeyType.DES3: _Kind(
        frozenset({DES3_KEY_BYTES}),
        f"Triple DES keys have {8 * DES3_KEY_BYTES} bits, parity included",
        lambda value: _encrypted_zeros(TripleDES(value)),
    ),
    KeyType.GENERIC_SECRET: _Kind(range(1, 2**31), "A generic secret has at least 8 bits", lambda value: b""),
}
