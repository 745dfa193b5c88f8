"""Encryption and decryption, of data that come at once or in parts."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Session
from bridge.engine.attributes import Attributes, number
from bridge.engine.limits import GCM_TAG_BITS, MAX_DATA_BYTES
from bridge.engine.parameters import Gcm, Iv, Parameter
from bridge.pkcs11.mechanisms import Row

M = MechanismType

_BLOCKS = {
    **dict.fromkeys((M.AES_ECB, M.AES_CBC, M.AES_CBC_PAD, M.AES_CTR), 16),
    **dict.fromkeys((M.DES3_ECB, M.DES3_CBC, M.DES3_CBC_PAD), 8),
}
"""Mechanisms whose data are worked on block by block, as they come; others wait for all."""
_PADDED = {M.AES_CBC_PAD: M.AES_CBC, M.DES3_CBC_PAD: M.DES3_CBC}
"""Mechanisms with padding, and those that do the blocks before the last one."""
_CHAINED = {M.AES_CBC, M.DES3_CBC}
_ADDED = {M.AES_GCM: 16, M.CLOUDHSM_AES_GCM: 28}
"""Bytes by which the ciphertext is longer: the tag, and the IV if it is part of it."""
_RSA = {M.RSA_PKCS, M.RSA_X_509, M.RSA_PKCS_OAEP}


class Ciphering:
    """One encryption or decryption under way.

    Asking for a part of the result again gives the same: only :meth:`take` goes on.
    """

    has_parts = False

    def __init__(
        self,
        session: Session,
        key: int,
        row: Row,
        parameter: Parameter | None,
        attributes: Attributes,
        encrypts: bool,
        refuse_as_aws: Callable[[str, str, ReturnCode, str], None],
    ) -> None:
        self._refuse_as_aws = refuse_as_aws
        if isinstance(parameter, Gcm) and parameter.tag_bits not in GCM_TAG_BITS:
            raise HsmError(ReturnCode.MECHANISM_PARAM_INVALID, f"The tag has {max(GCM_TAG_BITS)} bits.")
        self._work = session.encrypt if encrypts else session.decrypt
        # The size of a ciphertext is exact, and the IV that the HSM made is good for one encryption.
        self.encrypts = self.exact = encrypts
        self._key = key
        self._mechanism = row.of_data
        self._parameter = parameter
        self._block = _BLOCKS.get(self._mechanism, 0)
        self._rest = b""
        self._limit = row.most and row.most + (0 if encrypts else _ADDED.get(self._mechanism, 0))
        self.in_parts = row.in_parts
        self.size = number(attributes, Attribute.MODULUS_BITS) // 8 if self._mechanism in _RSA else 0
        """Bytes that a result has at most; 0 if that depends on the data."""

    def most(self, length: int) -> int:
        """Return how long the result for all data is at most, if so many more bytes come."""
        length += len(self._rest)
        if self.size:
            return self.size
        if not self.encrypts:
            return length
        if self._mechanism in _PADDED:
            return length + self._block - length % self._block
        return length + _ADDED.get(self._mechanism, 0)

    def whole(self, data: bytes) -> bytes:
        """Return the result for the rest of the data; CloudHSM's library takes fewer at once than in parts."""
        if self._limit and len(data) > self._limit:
            code = ReturnCode.DATA_LEN_RANGE if self.encrypts else ReturnCode.ENCRYPTED_DATA_LEN_RANGE
            why = f"CloudHSM's library takes at most {self._limit} bytes at once, not {len(data)}: give them in parts."
            if self._mechanism in _ADDED:  # the HSM itself takes no more with AES-GCM
                raise HsmError(code, why)
            self._refuse_as_aws("standard-size", self._mechanism.name, code, why)
        rest = self._rest + data
        if not rest and self._block and self._mechanism not in _PADDED:
            return b""
        return bytes(self._work(self._key, self._mechanism, rest, self._parameter))

    def ready(self, length: int) -> int:
        """Return how many bytes of the data can be worked on when so many more have come."""
        if not self._block:
            return 0
        whole = len(self._rest) + length
        # The last block of padded data is known only when no more come.
        return (whole - (self._mechanism in _PADDED and not self.encrypts and whole > 0)) // self._block * self._block

    def next(self, data: bytes) -> bytes:
        """Return the result for what can be worked on with the next part."""
        if not self._block and len(self._rest) + len(data) > MAX_DATA_BYTES:
            raise HsmError(
                ReturnCode.DATA_LEN_RANGE if self.encrypts else ReturnCode.ENCRYPTED_DATA_LEN_RANGE,
                f"The mechanism takes at most {MAX_DATA_BYTES} bytes, since it works on all of them at once.",
            )
        blocks = (self._rest + data)[: self.ready(len(data))]
        return (
            bytes(self._work(self._key, _PADDED.get(self._mechanism, self._mechanism), blocks, self._parameter))
            if blocks
            else b""
        )

    def take(self, data: bytes, result: bytes) -> None:
        """Go on behind a part whose result was given."""
        whole, done = self._rest + data, self.ready(len(data))
        self._rest = whole[done:]
        if done and isinstance(self._parameter, Iv):
            self._parameter = replace(self._parameter, iv=self._next_iv(whole[:done], result))

    def _next_iv(self, data: bytes, result: bytes) -> bytes:
        if _PADDED.get(self._mechanism, self._mechanism) in _CHAINED:
            return (result if self.encrypts else data)[-self._block :]
        counter = int.from_bytes(self._parameter.iv, "big") + len(data) // self._block  # type: ignore[union-attr]
        return (counter % (1 << 8 * self._block)).to_bytes(self._block, "big")
