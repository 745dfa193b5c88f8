"""Passwords of users: which are valid, and how they are hashed and checked."""

from __future__ import annotations

import hmac
import secrets
from dataclasses import dataclass, field
from functools import cache

from cryptography.hazmat.primitives.kdf.argon2 import Argon2id

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.fork_safety import semaphore
from bridge.engine.limits import MAX_PASSWORD_LENGTH, MIN_PASSWORD_LENGTH
from bridge.text import strip_bom_and_newline

_SALT_BYTES = 16
_DIGEST_BYTES = 32
_MARK_BYTES = 8
_CONCURRENT_HASHES = 2

# The minimum that OWASP's Password Storage Cheat Sheet recommends, about 30 ms: every keytool run logs in once.
_MEMORY_KIB = 19 * 1024
_ITERATIONS = 2

# The least that Argon2 allows, for passwords that cannot be guessed.
_FAST_MEMORY_KIB = 8
_FAST_ITERATIONS = 1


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
        return self.salt[:_MARK_BYTES].hex()

    def matches(self, password: bytes) -> bool:
        """Return whether a password is right, in constant time."""
        digest = _derive(password, self.salt, self.memory_kib, self.iterations)
        if not hmac.compare_digest(digest, self.digest):
            return False

        if len(_cached_passwords) >= _MAX_CACHED_PASSWORDS:
            _cached_passwords.clear()
        _cached_passwords[self.digest] = self._fast_hash(password)
        return True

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


def _derive(password: bytes, salt: bytes, memory_kib: int, iterations: int, queue: str = "logins") -> bytes:
    # One lane: with more, two threads that derive at once hang in OpenSSL's thread pool.
    argon2 = Argon2id(salt=salt, length=_DIGEST_BYTES, iterations=iterations, lanes=1, memory_cost=memory_kib)

    # Each takes much memory. New passwords do not queue with logins, since the cluster is locked meanwhile.
    with semaphore(f"Argon2 of {queue} with {memory_kib} KiB", _CONCURRENT_HASHES):
        return argon2.derive(password)


def hash_password(password: bytes, *, random: bool = False) -> PasswordHash:
    """Hash a password with a new salt; a ``random`` one cannot be guessed, and gets a fast hash."""
    if random:
        memory_kib = _FAST_MEMORY_KIB
        iterations = _FAST_ITERATIONS
    else:
        memory_kib = _MEMORY_KIB
        iterations = _ITERATIONS

    salt = secrets.token_bytes(_SALT_BYTES)
    digest = _derive(password, salt, memory_kib, iterations, "new passwords")
    return PasswordHash(salt, memory_kib, iterations, digest)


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


_NOBODY = PasswordHash(bytes(_SALT_BYTES), _MEMORY_KIB, _ITERATIONS, bytes(_DIGEST_BYTES))


def require_password(name: str, password: bytes) -> None:
    """Refuse an invalid password; ``name`` is for the message.

    Raises:
        HsmError: ``PIN_LEN_RANGE`` if it has too few or too many characters.
        HsmError: ``PIN_INVALID`` if it is not UTF-8, or has a colon.
    """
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
            "A password has no colon, which ends the name in a login such as `user:password`; "
            f"the one for {name!r} has one.",
        )


def password_is_right(stored: PasswordHash | None, password: bytes, hasher: PasswordHasher | None = None) -> bool:
    """Check a password, with or without a line break; this takes the same time if there is no such user."""
    known = stored or _NOBODY
    forms = [password, *_other_forms(password)]
    matches = hasher.matches if hasher else PasswordHash.matches

    is_match = any(known.matches_cached(form) for form in forms) or any(matches(known, form) for form in forms)
    return is_match and stored is not None


def is_utf_8(password: bytes) -> bool:
    """Return whether a password is in UTF-8, as each one that was ever set is."""
    return password.decode(errors="ignore").encode() == password


def _other_forms(password: bytes) -> list[bytes]:
    """Return the other form that this password may have been set as, if that is valid; it costs a hash.

    A file or a variable may add a line break or a byte-order mark, now or when it was set.
    """
    text = password.decode("utf-8", "surrogateescape")
    other = strip_bom_and_newline(text)
    if other == text:
        other += "\n"

    if not MIN_PASSWORD_LENGTH <= len(other) <= MAX_PASSWORD_LENGTH:
        return []
    return [other.encode("utf-8", "surrogateescape")]
