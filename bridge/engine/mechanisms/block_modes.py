"""ECB and CBC, with and without PKCS#7 padding (RFC 5652), and CTR over any block cipher (NIST SP 800-38A)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TypeVar

from cryptography.hazmat.primitives.ciphers import BlockCipherAlgorithm, Cipher, CipherContext, modes
from cryptography.hazmat.primitives.padding import PKCS7

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.mechanisms.parameters import Iv

_PIECE = 1 << 16
"""The bytes encrypted at once in place: whole blocks, and cheap to allocate."""

Data = TypeVar("Data", bytes, memoryview)
"""Bytes, or writable memory that is returned with the result in it."""


@dataclass(frozen=True)
class BlockCipher:
    """A block cipher with the functions of a ``Mechanism``; those without padding also work in place.

    ``block`` is in bytes. A parameter of None means ECB, and an IV means CBC, except in :meth:`encrypt_ctr`. Each
    function raises ``MECHANISM_PARAM_INVALID`` for an IV that is not one block.
    """

    name: str
    algorithm: Callable[[bytes], BlockCipherAlgorithm]
    block: int

    def encrypt(self, key: bytes, parameter: Iv | None, data: Data) -> Data:
        """Encrypt whole blocks.

        Raises:
            HsmError: ``DATA_LEN_RANGE`` for a partial block.
        """
        self._require_blocks(data, ReturnCode.DATA_LEN_RANGE)
        return _run(self._cipher(key, parameter).encryptor(), data)

    def decrypt(self, key: bytes, parameter: Iv | None, data: Data) -> Data:
        """Decrypt whole blocks.

        Raises:
            HsmError: ``ENCRYPTED_DATA_LEN_RANGE`` for a partial block.
        """
        self._require_blocks(data, ReturnCode.ENCRYPTED_DATA_LEN_RANGE)
        return _run(self._cipher(key, parameter).decryptor(), data)

    def encrypt_padded(self, key: bytes, parameter: Iv | None, data: bytes) -> bytes:
        """Pad and encrypt."""
        encryptor = self._cipher(key, parameter).encryptor()
        padder = PKCS7(8 * self.block).padder()
        padded = padder.update(data) + padder.finalize()
        return _run(encryptor, padded)

    def decrypt_padded(self, key: bytes, parameter: Iv | None, data: bytes) -> bytes:
        """Decrypt, and remove the padding.

        Raises:
            HsmError: ``ENCRYPTED_DATA_LEN_RANGE`` for a partial block, or no data.
            HsmError: ``ENCRYPTED_DATA_INVALID`` if the padding is wrong.
        """
        if not data or len(data) % self.block:
            raise HsmError(
                ReturnCode.ENCRYPTED_DATA_LEN_RANGE,
                f"Padded {self.name} ciphertext is a multiple of {self.block} bytes and not empty; "
                f"{len(data)} were given.",
            )

        unpadder = PKCS7(8 * self.block).unpadder()
        try:
            padded = _run(self._cipher(key, parameter).decryptor(), data)
            return unpadder.update(padded) + unpadder.finalize()
        except ValueError:
            raise HsmError(
                ReturnCode.ENCRYPTED_DATA_INVALID,
                "The padding of the decrypted data is wrong: another key or IV was used, or the data were changed.",
            ) from None

    def encrypt_ctr(self, key: bytes, parameter: Iv, data: Data) -> Data:
        """Encrypt, or decrypt, data of any length; the parameter is the first counter block."""
        cipher = Cipher(self.algorithm(key), modes.CTR(self._iv(parameter)))
        return _run(cipher.encryptor(), data)

    def _cipher(self, key: bytes, parameter: Iv | None) -> Cipher[modes.ECB | modes.CBC]:
        if parameter is None:
            # CloudHSM offers ECB, and it is what tools build other modes from.
            return Cipher(self.algorithm(key), modes.ECB())  # noqa: S305

        mode = modes.CBC(self._iv(parameter))
        return Cipher(self.algorithm(key), mode)

    def _iv(self, parameter: Iv) -> bytes:
        if len(parameter.iv) != self.block:
            raise HsmError(
                ReturnCode.MECHANISM_PARAM_INVALID,
                f"The IV of {self.name} has {self.block} bytes, as a block; {len(parameter.iv)} were given.",
                finding=NO_FINDING,
            )
        return parameter.iv

    def _require_blocks(self, data: bytes | memoryview, code: ReturnCode) -> None:
        if len(data) % self.block:
            raise HsmError(
                code,
                f"{self.name} without padding takes a multiple of {self.block} bytes; {len(data)} were given.",
                finding=NO_FINDING,
            )


def _run(context: CipherContext, data: Data) -> Data:
    if isinstance(data, bytes):
        return context.update(data) + context.finalize()

    # cryptography does not write the result over the data that it reads.
    for start in range(0, len(data), _PIECE):
        piece = data[start : start + _PIECE]
        piece[:] = context.update(piece)
    context.finalize()
    return data
