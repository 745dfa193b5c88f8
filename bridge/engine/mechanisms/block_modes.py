"""ECB and CBC, with and without PKCS#7 padding (RFC 5652), and CTR over any block cipher (NIST SP 800-38A)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import TypeVar

from cryptography.hazmat.primitives.ciphers import BlockCipherAlgorithm, Cipher, CipherContext, modes
from cryptography.hazmat.primitives.padding import PKCS7

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.mechanisms.parameters import Iv

_LONGEST_BLOCK = 16

Data = TypeVar("Data", bytes, memoryview)
"""Bytes, or writable memory that is returned with the result in it."""

KeptCiphers = dict[bytes, CipherContext]
"""Idle ciphers of one key, mode and direction: setting one up takes as long as CTR needs for tens of kilobytes.

They never change a result. A CBC cipher cannot be given another IV, so it is kept under the IV with which it goes on,
its last block of ciphertext. A call removes the cipher that it uses, so threads need no lock.
"""

_ANY_IV = b""
_MAX_KEPT = 8


@dataclass(frozen=True)
class BlockCipher:
    """A block cipher with the functions of a ``Mechanism``; those without padding also work in place.

    ``block`` is in bytes. A parameter of None means ECB, and an IV means CBC, except in :meth:`encrypt_ctr`. Each
    function raises ``MECHANISM_PARAM_INVALID`` for an IV that is not one block. With ``kept``, the next piece of a
    stream reuses the cipher of the piece before.
    """

    name: str
    algorithm: Callable[[bytes], BlockCipherAlgorithm]
    block: int

    def encrypt(self, key: bytes, parameter: Iv | None, data: Data, kept: KeptCiphers | None = None) -> Data:
        """Encrypt whole blocks.

        Raises:
            HsmError: ``DATA_LEN_RANGE`` for a partial block.
        """
        self._require_blocks(data, ReturnCode.DATA_LEN_RANGE)
        context = _take(kept, parameter) or self._cipher(key, parameter).encryptor()
        ciphertext = _run(context, data)
        _keep(kept, self._next_iv(parameter, ciphertext), context)
        return ciphertext

    def decrypt(self, key: bytes, parameter: Iv | None, data: Data, kept: KeptCiphers | None = None) -> Data:
        """Decrypt whole blocks.

        Raises:
            HsmError: ``ENCRYPTED_DATA_LEN_RANGE`` for a partial block.
        """
        self._require_blocks(data, ReturnCode.ENCRYPTED_DATA_LEN_RANGE)
        context = _take(kept, parameter) or self._cipher(key, parameter).decryptor()
        next_iv = self._next_iv(parameter, data)  # first, because the plaintext may replace the data
        plaintext = _run(context, data)
        _keep(kept, next_iv, context)
        return plaintext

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

    def encrypt_ctr(self, key: bytes, parameter: Iv, data: Data, kept: KeptCiphers | None = None) -> Data:
        """Encrypt, or decrypt, data of any length; the parameter is the first counter block."""
        counter = self._iv(parameter)
        context = _take(kept, None)
        if context is None:
            context = Cipher(self.algorithm(key), modes.CTR(counter)).encryptor()
        else:
            context.reset_nonce(counter)

        result = _run(context, data)
        _keep(kept, _ANY_IV, context)
        return result

    def _next_iv(self, parameter: Iv | None, ciphertext: bytes | memoryview) -> bytes:
        if parameter is None:
            return _ANY_IV
        return bytes(ciphertext[-self.block :] or parameter.iv)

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


def _take(kept: KeptCiphers | None, parameter: Iv | None) -> CipherContext | None:
    if kept is None:
        return None
    return kept.pop(_ANY_IV if parameter is None else bytes(parameter.iv), None)


def _keep(kept: KeptCiphers | None, next_iv: bytes, context: CipherContext) -> None:
    if kept is None:
        return
    if len(kept) >= _MAX_KEPT:
        kept.clear()  # nothing announces the end of a stream
    kept[next_iv] = context


def _run(context: CipherContext, data: Data) -> Data:  # noqa: UP047 - other modules share `Data`
    """Process whole blocks, or in CTR mode any data; these leave nothing for ``finalize``."""
    if isinstance(data, bytes):
        return context.update(data)

    # update_into saves update's allocations, but wants an output that is apart from its input, and a block longer.
    if len(data) > _LONGEST_BLOCK:
        context.update_into(data[:-_LONGEST_BLOCK].tobytes(), data)
    data[-_LONGEST_BLOCK:] = context.update(data[-_LONGEST_BLOCK:])
    return data
