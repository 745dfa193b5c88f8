"""Seal a key under a passphrase with scrypt (RFC 7914), as fields of a JSON file."""

from __future__ import annotations

import base64
import secrets
from collections.abc import Mapping
from contextlib import suppress

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.scrypt import Scrypt

from bridge.engine.errors import HsmError, ReturnCode
from bridge.text import strip_bom_and_newline

KEY_BYTES = 32
# OWASP's Password Storage Cheat Sheet; 128 MiB and about a third of a second.
_SCRYPT = {"n": 2**17, "r": 8, "p": 1}
# The most that a manipulated file can demand: 1 GiB and a few seconds.
_SCRYPT_LIMITS = {"n": [2**power for power in range(1, 21)], "r": range(1, 9), "p": range(1, 9)}


def seal_key(key: bytes, passphrase: str, purpose: str, *, random: bool = False) -> dict[str, object]:
    """Seal a key; :func:`unseal_key` needs the same ``purpose``. A ``random`` passphrase needs no stretching.

    Raises ``PIN_INVALID`` if the passphrase is empty or not valid UTF-8.
    """
    if not passphrase or any("\ud800" <= character <= "\udfff" for character in passphrase):
        raise HsmError(ReturnCode.PIN_INVALID, "A passphrase is text in UTF-8 and not empty.")
    salt = secrets.token_bytes(16)
    nonce = secrets.token_bytes(12)
    cost = _SCRYPT | {"n": 2} if random else _SCRYPT
    kek = _stretch(passphrase, salt, **cost)
    sealed = nonce + AESGCM(kek).encrypt(nonce, key, purpose.encode())
    return {"scrypt": {**cost, "salt": to_base64(salt)}, "sealed": to_base64(sealed)}


def unseal_key(content: Mapping[str, object], passphrase: str, purpose: str) -> bytes | None:
    """Return the key; None for a wrong passphrase. Invalid fields raise KeyError, TypeError or ValueError."""
    scrypt = content["scrypt"]
    if not isinstance(scrypt, dict) or not all(scrypt[name] in limit for name, limit in _SCRYPT_LIMITS.items()):
        raise ValueError
    sealed = from_base64(content["sealed"])
    plain = strip_bom_and_newline(passphrase)
    # A file or a variable may add a line break, now or when the passphrase was set.
    for form in (passphrase, plain if plain != passphrase else f"{plain}\n"):
        kek = _stretch(form, from_base64(scrypt["salt"]), scrypt["n"], scrypt["r"], scrypt["p"])
        with suppress(InvalidTag):
            return AESGCM(kek).decrypt(sealed[:12], sealed[12:], purpose.encode())
    return None


def _stretch(passphrase: str, salt: bytes, n: int, r: int, p: int) -> bytes:
    return Scrypt(salt=salt, length=KEY_BYTES, n=n, r=r, p=p).derive(passphrase.encode("utf-8", "surrogatepass"))


def to_base64(data: bytes) -> str:
    """Encode bytes in Base64."""
    return base64.b64encode(data).decode()


def from_base64(text: object) -> bytes:
    """Decode Base64; raises TypeError or ValueError."""
    if not isinstance(text, str):
        raise TypeError
    return base64.b64decode(text, validate=True)
