"""Passwords of users: which are valid, and how they are hashed and checked."""

from __future__ import annotations

import hmac
import re
import secrets
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache

from cryptography.hazmat.primitives.kdf.argon2 import Argon2id

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.fork_safety import semaphore
from bridge.engine.limits import MAX_PASSWORD_LENGTH, MIN_PASSWORD_LENGTH
from bridge.text import strip_bom_and_newline

_SURROGATES = re.compile("[\ud800-\udfff]")


@dataclass(frozen=True)
class PasswordHash:
    """An Argon2id hash (RFC 9106) with the parameters that it was made with."""

    salt: bytes
    memory_kib: int
    iterations: int
    digest: bytes = field(repr=False)

    @property
    def mark(self) -> str:
        """An identifier of this hash, equal on HSMs that got the same password change; it reveals no password."""
        return self.salt[:8].hex()

    def matches(self, password: bytes) -> bool:
        """Return whether a password is right, in constant time."""
        right = hmac.compare_digest(_derive(password, self.salt, self.memory_kib, self.iterations), self.digest)
        if right:
            if len(_cached_passwords) >= _MAX_CACHED_PASSWORDS:
                _cached_passwords.clear()
            _cached_passwords[self.digest] = self._fast_hash(password)
        return right

    def matches_cached(self, password: bytes) -> bool:
        """Return quickly whether this password was right before in this process."""
        return hmac.compare_digest(_cached_passwords.get(self.digest, b""), self._fast_hash(password))

    def _fast_hash(self, password: bytes) -> bytes:
        return hmac.digest(_PROCESS_KEY, self.digest + password, "sha256")


_PROCESS_KEY = secrets.token_bytes(32)
_MAX_CACHED_PASSWORDS = 4096
_cached_passwords: dict[bytes, bytes] = {}
"""A fast hash of each right password, by its slow hash.

Hundreds of clients log in at once when a daemon restarts. Whoever can read this memory has the keys already.
"""


# The minimum that OWASP's Password Storage Cheat Sheet recommends, 31 ms here: every keytool run logs in once.
_MEMORY_KIB = 19 * 1024
_ITERATIONS = 2


def _derive(password: bytes, salt: bytes, memory_kib: int, iterations: int, is_new: bool = False) -> bytes:
    # One lane: with more, two threads that derive at once hang in OpenSSL's thread pool.
    argon2 = Argon2id(salt=salt, length=32, iterations=iterations, lanes=1, memory_cost=memory_kib)
    # Each takes much memory. New passwords do not queue with logins, since the cluster is locked meanwhile.
    with semaphore(f"Argon2 of {'new passwords' if is_new else 'logins'} with {memory_kib} KiB", 2):
        return argon2.derive(password)


def hash_password(password: bytes, *, random: bool = False) -> PasswordHash:
    """Hash a password with a new salt; a ``random`` one cannot be guessed, and gets a fast hash."""
    salt = secrets.token_bytes(16)
    cost = (8, 1) if random else (_MEMORY_KIB, _ITERATIONS)
    return PasswordHash(salt, *cost, _derive(password, salt, *cost, True))


class PasswordHasher:
    """Hashes each password once, for a call that goes to several HSMs: they all store the same hash, or check it once.

    It holds the passwords, so close it when the call ends.
    """

    def __init__(self) -> None:
        self.hash = cache(hash_password)
        self.matches = cache(PasswordHash.matches)

    def close(self) -> None:
        """Forget the passwords; it can be used again."""
        self.hash.cache_clear()
        self.matches.cache_clear()


_NOBODY = PasswordHash(bytes(16), _MEMORY_KIB, _ITERATIONS, bytes(32))


def require_password(name: str, password: bytes) -> None:
    """Refuse an invalid password: ``PIN_LEN_RANGE`` or ``PIN_INVALID``; ``name`` is for the message."""
    try:
        text = strip_bom_and_newline(password.decode())
    except UnicodeDecodeError:
        raise HsmError(ReturnCode.PIN_INVALID, "A password is text in UTF-8.") from None
    if not MIN_PASSWORD_LENGTH <= len(text) <= MAX_PASSWORD_LENGTH:
        raise HsmError(
            ReturnCode.PIN_LEN_RANGE,
            f"A password has {MIN_PASSWORD_LENGTH} to {MAX_PASSWORD_LENGTH} characters; "
            f"the one for {name!r} has {len(text)}.",
        )
    if ":" in text:
        raise HsmError(
            ReturnCode.PIN_INVALID,
            f"A password has no colon, which ends the name in a login such as `user:password`; the one for {name!r} "
            "has one.",
        )


def password_is_right(stored: PasswordHash | None, password: bytes, hasher: PasswordHasher | None = None) -> bool:
    """Check a password and its other encodings; this takes the same time if there is no such user."""
    known = stored or _NOBODY
    forms = [password, *_other_forms(password)]
    matches = hasher.matches if hasher else PasswordHash.matches
    return (any(map(known.matches_cached, forms)) or any(matches(known, form) for form in forms)) and bool(stored)


def _other_forms(password: bytes) -> list[bytes]:
    """Return the other valid byte strings that this password may have been set as; each costs a hash.

    A file or a variable may add a line break or a byte-order mark, now or when it was set. A terminal or JVM may send
    Latin-1 or Windows-1252, or misread UTF-8 as one of them.
    """
    text = password.decode("utf-8", "surrogateescape")
    plain = strip_bom_and_newline(text)
    forms = [plain if plain != text else f"{plain}\n"]
    if not plain.isascii():
        given = plain.encode("utf-8", "surrogateescape")
        for charset in ("latin-1", "cp1252"):
            with suppress(UnicodeError):
                forms.append(given.decode(charset))
            with suppress(UnicodeError):
                forms.append(plain.encode(charset).decode())
    # A password that is not UTF-8 was never set.
    return [
        form.encode()
        for form in dict.fromkeys(forms)
        if form != text and MIN_PASSWORD_LENGTH <= len(form) <= MAX_PASSWORD_LENGTH and not _SURROGATES.search(form)
    ]
