"""Keys sealed under a passphrase (scrypt, RFC 7914), as the JSON of the files that hold them has them."""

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
# What a changed file could ask for at most: 1 GiB and a few seconds.
_SCRYPT_LIMITS = {"n": [2**power for power in range(1, 21)], "r": range(1, 9), "p": range(1, 9)}


def seal_key(key: bytes, passphrase: str, purpose: str, *, random: bool = False) -> dict[str, object]:
    """Return a key of 32 bytes sealed under a passphrase, as a part of a file's JSON.

    ``purpose`` says what the file is; :func:`unseal_key` needs the same. A ``random`` passphrase is a key itself, which
    stretching makes no harder to guess. Raises ``PIN_INVALID`` if it is empty or no text in UTF-8.
    """
    if not passphrase or any("\ud800" <= character <= "\udfff" for character in passphrase):
        raise HsmError(ReturnCode.PIN_INVALID, "A passphrase is text in UTF-8 and not empty.")
    salt, nonce = secrets.token_bytes(16), secrets.token_bytes(12)
    cost = _SCRYPT | {"n": 2} if random else _SCRYPT
    kek = _stretch(passphrase, salt, **cost)
    sealed = nonce + AESGCM(kek).encrypt(nonce, key, purpose.encode())
    return {"scrypt": {**cost, "salt": as_text(salt)}, "sealed": as_text(sealed)}


def unseal_key(content: Mapping[str, object], passphrase: str, purpose: str) -> bytes | None:
    """Return the key that a file's JSON has sealed; None if the passphrase is wrong, or the sealed key was changed.

    Raises KeyError if something is missing, TypeError for another type, and ValueError for a value never written.
    """
    scrypt = content["scrypt"]
    if not isinstance(scrypt, dict) or not all(scrypt[name] in limit for name, limit in _SCRYPT_LIMITS.items()):
        raise ValueError
    sealed, plain = as_bytes(content["sealed"]), strip_bom_and_newline(passphrase)
    # A file or a variable adds a line break, or did so when the passphrase was set.
    for form in (passphrase, plain if plain != passphrase else f"{plain}\n"):
        kek = _stretch(form, as_bytes(scrypt["salt"]), scrypt["n"], scrypt["r"], scrypt["p"])
        with suppress(InvalidTag):
            return AESGCM(kek).decrypt(sealed[:12], sealed[12:], purpose.encode())
    return None


def _stretch(passphrase: str, salt: bytes, n: int, r: int, p: int) -> bytes:
    return Scrypt(salt=salt, length=KEY_BYTES, n=n, r=r, p=p).derive(passphrase.encode("utf-8", "surrogatepass"))


def as_text(data: bytes) -> str:
    """Return bytes in Base64."""
    return base64.b64encode(data).decode()


def as_bytes(text: object) -> bytes:
    """Return the bytes of Base64; raises TypeError and ValueError."""
    if not isinstance(text, str):
        raise TypeError
    return base64.b64decode(text, validate=True)
