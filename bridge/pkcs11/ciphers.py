"""Single-part and multi-part encryption and decryption."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from bridge.contract.failed_calls import record_if_finding
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Session
from bridge.engine.findings.fallbacks import Work, fingerprint
from bridge.engine.findings.ivs import UNREAD_IV
from bridge.engine.findings.rules.refusals import CALLERS_IV
from bridge.engine.keys.attributes import Attributes, number
from bridge.engine.limits import MAX_DATA_BYTES
from bridge.engine.mechanisms.gcm import GCM_TAG_BITS, IV_BYTES
from bridge.engine.mechanisms.parameters import Gcm, Iv, Parameter
from bridge.pkcs11.mechanisms import Row

M = MechanismType

# Block sizes of the mechanisms that process data as it arrives; the others wait for all of it.
_BLOCKS = {
    M.AES_ECB: 16,
    M.AES_CBC: 16,
    M.AES_CBC_PAD: 16,
    M.AES_CTR: 16,
    M.DES3_ECB: 8,
    M.DES3_CBC: 8,
    M.DES3_CBC_PAD: 8,
}
_PADDED = {M.AES_CBC_PAD: M.AES_CBC, M.DES3_CBC_PAD: M.DES3_CBC}  # for all blocks but the last
_CHAINED = {M.AES_CBC, M.DES3_CBC}
_OVERHEAD = {M.AES_GCM: 16, M.CLOUDHSM_AES_GCM: 28}  # the tag, and the IV if the ciphertext includes it
_WITH_PUBLISHED_LIMIT = {M.AES_CBC, M.DES3_CBC}  # user guide, "pkcs11-mechanisms"
_RSA = {M.RSA_PKCS, M.RSA_X_509, M.RSA_PKCS_OAEP}


def with_gcm_iv(session: Session, parameter: Parameter | None) -> tuple[Parameter, bytes]:
    """Replace the caller's zero IV by one from the HSM; return the new parameter and that IV.

    Raises:
        HsmError: ``MECHANISM_PARAM_INVALID`` for any other IV.
    """
    if not isinstance(parameter, Gcm) or parameter.iv != bytes(IV_BYTES):
        raise HsmError(
            ReturnCode.MECHANISM_PARAM_INVALID,
            f"The HSM generates the IV of AES-GCM: pass {IV_BYTES} zero bytes, into which it is written.",
            finding="unsupported-algorithm",
            detail=CALLERS_IV,
        )

    iv = session.make_iv()
    return replace(parameter, iv=iv), iv


class Ciphering:
    """An active encryption or decryption. Computing a result changes nothing; only :meth:`commit_part` advances."""

    has_parts = False
    drops_iv = False  # whether the caller cannot read the IV that the HSM has made

    def __init__(
        self,
        session: Session,
        key: int,
        row: Row,
        parameter: Parameter | None,
        attributes: Attributes,
        encrypts: bool,
        refuse_size: Callable[[Work, str, ReturnCode, str], None],
    ) -> None:
        if isinstance(parameter, Gcm) and parameter.tag_bits not in GCM_TAG_BITS:
            raise HsmError(
                ReturnCode.MECHANISM_PARAM_INVALID,
                f"The tag has {max(GCM_TAG_BITS)} bits.",
                finding="unsupported-algorithm",
            )

        self._session = session
        self._refuse_size = refuse_size
        self.encrypts = encrypts
        # A ciphertext's size is known exactly, so a short buffer is detected without using up the HSM's IV.
        self.exact = encrypts
        if encrypts:
            self._transform = session.encrypt
            self._range_code = ReturnCode.DATA_LEN_RANGE
        else:
            self._transform = session.decrypt
            self._range_code = ReturnCode.ENCRYPTED_DATA_LEN_RANGE

        self._key = key
        self._mechanism = row.data_mechanism
        self._unpadded = _PADDED.get(self._mechanism, self._mechanism)
        self._parameter = parameter
        self._block = _BLOCKS.get(self._mechanism, 0)
        self._buffer = b""

        self._limit = row.max_bytes
        if self._limit and not encrypts:
            self._limit += _OVERHEAD.get(self._mechanism, 0)

        self.in_parts = row.in_parts
        self.parts_finding = ""  # the finding that data in parts need, if AWS's library takes none
        if self._mechanism in _OVERHEAD:
            self.parts_finding = "gcm-in-parts"

        self.size = 0  # the maximum result size; 0 if it depends on the data
        if self._mechanism in _RSA:
            self.size = number(attributes, Attribute.MODULUS_BITS) // 8

    def max_size(self, length: int) -> int:
        """Return the maximum size of the final result, given ``length`` more bytes."""
        length += len(self._buffer)
        if self.size:
            return self.size
        if not self.encrypts:
            return length
        if self._mechanism in _PADDED:
            return length + self._block - length % self._block
        return length + _OVERHEAD.get(self._mechanism, 0)

    def compute(self, data: bytes) -> bytes:
        """Return the final result with the remaining data; CloudHSM's library accepts less at once than in parts."""
        self.check_size(data)
        rest = self._buffer + data
        if not rest and self._block and self._mechanism not in _PADDED:
            return b""

        result = bytes(self._transform(self._key, self._mechanism, rest, self._parameter))
        # SunPKCS11 encrypts nothing to cancel an operation.
        if self.drops_iv and isinstance(self._parameter, Gcm) and (rest or self._parameter.aad):
            self._session.record_finding(UNREAD_IV.name, "SunPKCS11 cannot read it")
        return result

    def check_size(self, data: bytes) -> None:
        """Refuse or record more data in one call than AWS's library is known to accept."""
        length = len(data)
        if not self._limit or length <= self._limit:
            return

        if self._mechanism in _OVERHEAD:  # the HSM itself accepts no more with AES-GCM
            error = HsmError(
                self._range_code,
                f"CloudHSM's library accepts at most {self._limit} bytes at once, not {length}: "
                "split them, and encrypt each piece with an IV of its own.",
                finding="too-much-data",
                detail="AES-GCM",
            )
            record_if_finding(self._session, error, self._work_on(data))
            raise error

        if self._mechanism in _WITH_PUBLISHED_LIMIT:
            why = f"CloudHSM's library accepts at most {self._limit} bytes at once, not {length}: send them in parts."
            self._refuse_size(self._work_on(data), self._mechanism.name, self._range_code, why)
        else:
            self._session.record_finding("unlisted-size", self._mechanism.name)

    def _work_on(self, data: bytes) -> Work:
        return Work("encrypt" if self.encrypts else "decrypt", self._key, fingerprint(data))

    def ready_bytes(self, length: int) -> int:
        """Return the number of bytes that can be processed, given ``length`` more."""
        if not self._block:
            return 0

        available = len(self._buffer) + length
        if self._mechanism in _PADDED and not self.encrypts and available > 0:
            available -= 1  # hold back the last block of padded data: it may be the final one
        return available - available % self._block

    def compute_part(self, data: bytes) -> bytes:
        """Return the result for the blocks that the next part completes.

        Raises:
            HsmError: ``DATA_LEN_RANGE`` or ``ENCRYPTED_DATA_LEN_RANGE`` if a mechanism that waits for all data gets
                too much; and the engine's refusals.
        """
        if not self._block and len(self._buffer) + len(data) > MAX_DATA_BYTES:
            why = f"The mechanism accepts at most {MAX_DATA_BYTES} bytes in all."
            raise HsmError(self._range_code, why, finding="too-much-data", detail="AES-GCM")

        blocks = (self._buffer + data)[: self.ready_bytes(len(data))]
        if not blocks:
            return b""
        return bytes(self._transform(self._key, self._unpadded, blocks, self._parameter))

    def commit_part(self, data: bytes, result: bytes) -> None:
        """Advance past a part whose result was delivered."""
        whole = self._buffer + data
        done = self.ready_bytes(len(data))
        self._buffer = whole[done:]
        if done and isinstance(self._parameter, Iv):
            self._parameter = replace(self._parameter, iv=self._next_iv(whole[:done], result))

    def _next_iv(self, data: bytes, result: bytes) -> bytes:
        if self._unpadded in _CHAINED:
            ciphertext = result if self.encrypts else data
            return ciphertext[-self._block :]

        counter = int.from_bytes(self._parameter.iv, "big") + len(data) // self._block  # type: ignore[union-attr]
        return (counter % (1 << 8 * self._block)).to_bytes(self._block, "big")
