"""Generic secrets and HMAC with them (FIPS 198-1)."""

from __future__ import annotations

import hmac
import secrets
from collections.abc import Callable
from dataclasses import replace
from functools import partial

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, required_number
from bridge.engine.limits import MAX_GENERIC_SECRET_BYTES, MAX_HMAC_BYTES, MIN_GENERIC_SECRET_BYTES_FIPS
from bridge.engine.mechanisms.numbers import DataLimit, Mechanism, MechanismType

_KEYS = frozenset({KeyType.GENERIC_SECRET, KeyType.AES})


def _length(template: Attributes) -> int:
    # The session checks the limit, which is one of its rules.
    return required_number(template, Attribute.VALUE_LEN, "A generic secret needs its length")


def _generate(template: Attributes) -> bytes:
    return secrets.token_bytes(_length(template))


def _hmac(digest: str, limit: int, key: bytes, parameter: None, data: bytes) -> bytes:
    if len(key) > MAX_GENERIC_SECRET_BYTES:
        raise HsmError(
            ReturnCode.KEY_SIZE_RANGE,
            f"HMAC takes keys of at most {MAX_GENERIC_SECRET_BYTES} bytes; this one has {len(key)}.",
        )
    if len(data) > limit:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE,
            f"HMAC with {digest.upper()} takes at most {limit} bytes of data; {len(data)} were given.",
            finding="too-much-data",
            detail="HMAC",
        )

    return hmac.digest(key, data, digest)


def mac_entry(number: MechanismType, keys: frozenset[KeyType], sign: Callable[..., bytes]) -> Mechanism:
    """Return the entry of a MAC, which is verified by computing it again."""

    def verify(key: bytes, parameter: None, data: bytes, signature: bytes) -> None:
        expected = sign(key, parameter, data)
        if not hmac.compare_digest(expected, signature):
            raise HsmError(ReturnCode.SIGNATURE_INVALID, "The authentication code does not match data and key.")

    return Mechanism(number, keys, sign=sign, verify=verify)


def _entry(number: MechanismType, digest: str) -> Mechanism:
    limit = DataLimit("HMAC", MAX_HMAC_BYTES[digest])
    entry = mac_entry(number, _KEYS, partial(_hmac, digest, limit.length))
    return replace(entry, data_limit=lambda _: limit)


MECHANISMS = (
    Mechanism(
        MechanismType.GENERIC_SECRET_KEY_GEN,
        frozenset({KeyType.GENERIC_SECRET}),
        fips_ban=f"keys have {8 * MIN_GENERIC_SECRET_BYTES_FIPS} bits or more (NIST SP 800-131A)",
        fips_ban_covers=frozenset({"generate"}),
        fips_ban_on=lambda template: _length(template) < MIN_GENERIC_SECRET_BYTES_FIPS,
        check=_length,
        generate=_generate,
    ),
    _entry(MechanismType.SHA_1_HMAC, "sha1"),
    _entry(MechanismType.SHA224_HMAC, "sha224"),
    _entry(MechanismType.SHA256_HMAC, "sha256"),
    _entry(MechanismType.SHA384_HMAC, "sha384"),
    _entry(MechanismType.SHA512_HMAC, "sha512"),
)
