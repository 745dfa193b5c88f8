"""The table of mechanisms: each entry has an algorithm's keys, parameter, limits and functions."""

from __future__ import annotations

from collections.abc import Mapping

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.mechanisms import aes, aes_keywrap, derivation, des3, ec, eddsa, gcm, hmac, mldsa, mlkem, rsa
from bridge.engine.mechanisms.numbers import Mechanism, MechanismType
from bridge.engine.mechanisms.parameters import Gcm, Parameter, decode, encode

_FAMILIES = (aes, gcm, aes_keywrap, des3, hmac, rsa, ec, eddsa, mldsa, mlkem, derivation)

MECHANISMS: Mapping[int, Mechanism] = {entry.type: entry for family in _FAMILIES for entry in family.MECHANISMS}


_GCM_WITHOUT_AAD = Gcm(b"", b"")
_WITHOUT_AAD = encode(_GCM_WITHOUT_AAD)
"""The most common GCM parameter; decoding it takes as long as a short encryption."""


def mechanism(number: int) -> Mechanism:
    """Return the entry of a ``CKM_`` number.

    Raises:
        HsmError: ``MECHANISM_INVALID`` if the HSM has no such mechanism.
    """
    entry = MECHANISMS.get(number)
    if entry is None:
        raise HsmError(ReturnCode.MECHANISM_INVALID, f"The HSM has no mechanism 0x{number:08x}.")
    return entry


def parameter_of(number: int, encoded: bytes | None) -> Parameter | None:
    """Decode a mechanism's parameter, if any.

    Raises:
        HsmError: ``MECHANISM_INVALID`` if there is a parameter, and the mechanism is unknown.
        HsmError: ``MECHANISM_PARAM_INVALID`` if the parameter is malformed, or the mechanism takes none.
    """
    if encoded is None:
        return None
    if encoded == _WITHOUT_AAD and number == MechanismType.CLOUDHSM_AES_GCM:
        return _GCM_WITHOUT_AAD

    kind = mechanism(number).parameter
    if kind is None:
        raise HsmError(
            ReturnCode.MECHANISM_PARAM_INVALID, f"The mechanism 0x{number:08x} takes no parameter.", finding=NO_FINDING
        )
    return decode(kind, encoded)


__all__ = ["MECHANISMS", "Mechanism", "MechanismType", "mechanism", "parameter_of"]
