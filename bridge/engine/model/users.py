"""Users of one HSM: their names, roles and records."""

from __future__ import annotations

import re
import secrets
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.limits import MAX_FAILED_LOGINS, MAX_USER_NAME_LENGTH
from bridge.engine.model.passwords import PasswordHash, PasswordHasher, hash_password, require_password
from bridge.text import strip_bom_and_newline

_NAME = re.compile(rf"[a-z0-9_]{{1,{MAX_USER_NAME_LENGTH}}}")


class Role(StrEnum):
    """Admins manage users, crypto users own and use keys; nobody does both."""

    ADMIN = "admin"
    CRYPTO_USER = "crypto-user"
    UNACTIVATED_ADMIN = "unactivated-admin"  # has no password; activation turns it into an admin
    APPLIANCE_USER = "internal(APPLIANCE_USER)"  # the service's own user, who cannot log in


class Actor(NamedTuple):
    """A user in a session; ``login`` is unique to a login and lists the HSMs that admitted it, or is empty."""

    role: Role
    name: str
    login: str = ""

    def is_user(self, role: Role, name: str) -> bool:
        """Return whether this is the user of that role and name, in any login."""
        return self.role == role and self.name == name

    def with_login(self, login: str, admitted: Mapping[int, User]) -> Actor:
        """Return the actor of a login that these HSMs admitted, each with its own copy of the user.

        The login becomes ``LOGIN!HSM!…!MARK!…!``, with the number of each HSM and each :attr:`PasswordHash.mark` once.
        """
        hsms = [str(number) for number in admitted]
        passwords = [user.password.mark for user in admitted.values()]
        marks = dict.fromkeys(hsms + passwords)
        return self._replace(login="!".join((login, *marks, "")))

    def is_admitted_by(self, hsm: int, user: User) -> bool:
        """Return whether this HSM admitted the login, or would have; a login without HSMs is for this HSM alone."""
        return (
            "!" not in self.login
            or f"!{hsm}!" in self.login
            or (f"!{user.password.mark}!" in self.login and not user.locked)
        )


class UserInfo(NamedTuple):
    """The public description of a user (see :class:`User`); ``quorum`` is whether an approver's key is registered."""

    role: Role
    name: str
    number: int
    locked: bool
    failures: int
    mfa: bool
    quorum: bool


@dataclass(frozen=True)
class User:
    """A user of the HSM; the same name may exist once in each role.

    Attributes:
        name: in lower case, as CloudHSM keeps it.
        failures: wrong passwords since the last right one.
        number: 0 for users older than these numbers.
        approver_key: the public key that approves, and is the second factor: RSA-2048, SubjectPublicKeyInfo DER.
        mfa: whether a login needs the second factor.
    """

    role: Role
    name: str
    password: PasswordHash = field(repr=False)
    failures: int = 0
    number: int = 0
    approver_key: bytes | None = None
    mfa: bool = False

    @property
    def locked(self) -> bool:
        """Whether too many wrong passwords were given."""
        return self.failures >= MAX_FAILED_LOGINS

    @property
    def info(self) -> UserInfo:
        """The public description."""
        quorum = self.approver_key is not None
        return UserInfo(self.role, self.name, self.number, self.locked, self.failures, self.mfa, quorum)


FIRST_ADMIN = "admin"
"""The name of the first admin, before and after activation."""


def user_without_login(role: Role, name: str) -> User:
    """Return a new user who can never log in."""
    return User(role, name, hash_password(secrets.token_bytes(32), random=True))


def new_user(
    role: Role, name: str, password: bytes, *, random: bool = False, hasher: PasswordHasher | None = None
) -> User:
    """Check a name and a password, and return a new user; see :func:`hash_password` for ``random``.

    Raises:
        HsmError: as :func:`require_name` and :func:`require_password`.
    """
    canonical = require_name(name)
    require_password(canonical, password)

    plain = strip_bom_and_newline(password.decode()).encode()
    make_hash = hasher.hash if hasher else hash_password
    return User(role, canonical, make_hash(plain, random=random))


def require_name(name: str) -> str:
    """Return a user name in lower case.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if it is empty, too long, or has other characters than letters, digits and
            underscores.
    """
    canonical = name.lower()
    if not _NAME.fullmatch(canonical):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"A user name has 1 to {MAX_USER_NAME_LENGTH} letters, digits or underscores; {name!r} has {_flaw(name)}.",
            finding="refused-credentials",
        )
    return canonical


def _flaw(name: str) -> str:
    """Name the first wrong character of an invalid user name, or else its length."""
    for character in name:
        if not _NAME.fullmatch(character.lower()):
            return repr(character)
    return f"{len(name)} characters"


def same_login(user: User | None, known: User | None) -> bool:
    """Return whether two users have the same credentials."""
    if user is None or known is None:
        return False
    return user.password == known.password and user.mfa == known.mfa and user.approver_key == known.approver_key
