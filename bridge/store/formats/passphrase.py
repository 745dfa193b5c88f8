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
_SALT_BYTES = 16
_NONCE_BYTES = 12

# OWASP's Password Storage Cheat Sheet; 128 MiB and about a third of a second.
_SCRYPT = {"n": 2**17, "r": 8, "p": 1}
# The most that a manipulated file can demand: 1 GiB and a few seconds.
_SCRYPT_LIMITS = {"n": [2**power for power in range(1, 21)], "r": range(1, 9), "p": range(1, 9)}


def seal_key(key: bytes, passphrase: str, purpose: str, *, random: bool = False) -> dict[str, object]:
    """Seal a key.

    Args:
        purpose: is authenticated, so :func:`unseal_key` needs the same.
        random: the passphrase is random, and so needs no stretching.

    Raises:
        HsmError: ``PIN_INVALID`` if the passphrase is empty or not valid UTF-8.
    """
    if not passphrase or any("\ud800" <= character <= "\udfff" for character in passphrase):
        raise HsmError(ReturnCode.PIN_INVALID, "A passphrase is text in UTF-8 and not empty.")

    cost = dict(_SCRYPT)
    if random:
        cost["n"] = 2
    salt = secrets.token_bytes(_SALT_BYTES)
    kek = _stretch(passphrase, salt, **cost)

    nonce = secrets.token_bytes(_NONCE_BYTES)
    sealed = nonce + AESGCM(kek).encrypt(nonce, key, purpose.encode())
    return {"scrypt": {**cost, "salt": to_base64(salt)}, "sealed": to_base64(sealed)}


def unseal_key(content: Mapping[str, object], passphrase: str, purpose: str) -> bytes | None:
    """Return the key; None for a wrong passphrase.

    Raises:
        KeyError, TypeError, ValueError: if a field is missing or invalid.
    """
    scrypt = content["scrypt"]
    if not isinstance(scrypt, dict) or not all(scrypt[name] in limit for name, limit in _SCRYPT_LIMITS.items()):
        raise ValueError

    sealed = from_base64(content["sealed"])
    salt = from_base64(scrypt["salt"])
    for form in (passphrase, _other_form(passphrase)):
        kek = _stretch(form, salt, scrypt["n"], scrypt["r"], scrypt["p"])
        with suppress(InvalidTag):
            return AESGCM(kek).decrypt(sealed[:_NONCE_BYTES], sealed[_NONCE_BYTES:], purpose.encode())
    return None


def _other_form(passphrase: str) -> str:
    """Remove or add a line break: a file or a variable may add one, now or when the passphrase was set."""
    plain = strip_bom_and_newline(passphrase)
    if plain != passphrase:
        return plain
    return f"{plain}\n"


def _stretch(passphrase: str, salt: bytes, n: int, r: int, p: int) -> bytes:
    return Scrypt(salt=salt, length=KEY_BYTES, n=n, r=r, p=p).derive(passphrase.encode("utf-8", "surrogatepass"))


def to_base64(data: bytes) -> str:
    """Encode bytes in Base64."""
    return base64.b64encode(data).decode()


def from_base64(text: object) -> bytes:
    """Decode Base64.

    Raises:
        TypeError: if the value is not a text.
        ValueError: if it is not Base64.
    """
    if not isinstance(text, str):
        raise TypeError
    return base64.b64decode(text, validate=True)
