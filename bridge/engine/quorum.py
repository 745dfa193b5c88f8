"""Quorum authentication, M of N: values, tokens and approvals (user guide, "quorum-auth-chsm-cli").

A token is the right to one operation of one service, in the login session that made it. Approvers sign its SHA-256
digest with the RSA-2048 key that they registered.
"""

from __future__ import annotations

import secrets
import struct
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple

from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.asymmetric.utils import Prehashed
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_der_public_key

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.limits import (
    APPROVER_KEY_BITS,
    DEFAULT_TOKEN_SECONDS,
    MAX_QUORUM,
    MIN_QUORUM,
)
from bridge.engine.users import Actor, Role
from bridge.pem import public_key

OFF = 1
"""The quorum value of a service that needs no approval."""

_RECORD = struct.Struct(">HHIQ16s32sQQ")
_VERSION = 1


class Service(StrEnum):
    """The operations that a token allows (user guide, "quorum-auth-chsm-cli-service-names")."""

    USER = "user"
    QUORUM = "quorum"
    CLUSTER = "cluster"
    REGISTRATION = "registration"
    KEY_USAGE = "key-usage"
    KEY_MANAGEMENT = "key-management"

    @property
    def role(self) -> Role:
        """The role of those who make tokens for the service, and who approve them."""
        return Role.CRYPTO_USER if self in KEY_SERVICES else Role.ADMIN


ADMIN_SERVICES = (Service.USER, Service.QUORUM, Service.CLUSTER)
"""Those that a quorum value of the HSM governs."""
KEY_SERVICES = (Service.KEY_USAGE, Service.KEY_MANAGEMENT)
"""Those that the quorum values of a key govern."""

# 3 and 4 are CloudHSM's; its other numbers are not published.
_NUMBERS: Mapping[Service, int] = {
    Service.USER: 3,
    Service.QUORUM: 4,
    Service.CLUSTER: 5,
    Service.REGISTRATION: 6,
    Service.KEY_USAGE: 7,
    Service.KEY_MANAGEMENT: 8,
}


class KeyQuorum(NamedTuple):
    """The numbers of approvals that a key needs; 0 for none.

    ``manage`` is to wrap, unwrap, share and unshare it, and to change its attributes; ``use`` is to sign with it.
    """

    manage: int = 0
    use: int = 0


NO_QUORUM = KeyQuorum()


class Timeouts(NamedTuple):
    """The seconds that a token has: from being ``generated`` to its approval, and once it is ``approved``."""

    generated: int = DEFAULT_TOKEN_SECONDS
    approved: int = DEFAULT_TOKEN_SECONDS


class Signature(NamedTuple):
    """One approval: RSA PKCS#1 v1.5 with SHA-256 over a token's approval data.

    ``role`` is the approver's; None for the one that the service asks for.
    """

    username: str
    role: Role | None
    signature: bytes


class Approval(NamedTuple):
    """A token's approval data with the signatures of approvers, as a signed token file holds them."""

    approval_data: bytes
    signatures: tuple[Signature, ...] = ()


class TokenInfo(NamedTuple):
    """The description of a token, for everybody; it ``expires_in`` so many seconds.

    ``key`` is the handle of its key, or None. ``approvals`` is always 0: they are given with the operation, which uses
    the token up.
    """

    role: Role
    name: str
    service: Service
    key: int | None
    required: int
    approvals: int
    expires_in: int


def approval_of(approval_data: bytes, signatures: Iterable[object]) -> Approval:
    """Return an approval as a door was given it; raises ``ARGUMENTS_BAD``.

    Each signature comes as a tuple of the approver's name, the role or None, and the signature itself.
    """
    return Approval(approval_data, tuple(_signature(each) for each in signatures))


def _signature(given: object) -> Signature:
    match given:
        case (str(name), None | "admin" | "crypto-user" as role, bytes(signature)):
            return Signature(name, None if role is None else Role(role), signature)
    raise HsmError(
        ReturnCode.ARGUMENTS_BAD,
        f"A signature is the approver's name, its role ({Role.ADMIN}, {Role.CRYPTO_USER} or none), and bytes.",
    )


@dataclass(frozen=True)
class Token:
    """A token, which can be used in the login that it was made in.

    Its number has 32 bits, and is unique among the HSM's tokens. ``key`` is the handle of its key, or 0. ``created`` is
    in seconds since 1970.
    """

    number: int
    service: Service
    role: Role
    name: str
    login: str
    key: int
    nonce: bytes
    created: int

    @property
    def approval_data(self) -> bytes:
        """The 80 bytes that approvers sign: version, service, number, key, nonce, user name, time, zero; big-endian."""
        return _RECORD.pack(
            _VERSION,
            _NUMBERS[self.service],
            self.number,
            self.key,
            self.nonce,
            self.name.encode().ljust(32, b"\0"),
            self.created,
            0,
        )


def new_token(service: Service, actor: Actor, key: int, now: int, tokens: Iterable[Token]) -> Token:
    """Make a token at a time in seconds; ``key`` is 0 for none, ``tokens`` are all that exist."""
    taken = {token.number for token in tokens}
    number = secrets.randbits(32)
    while number in taken:
        number = secrets.randbits(32)
    return Token(number, service, actor.role, actor.name, actor.login, key, secrets.token_bytes(16), now)


def approver_key(encoded: bytes) -> bytes:
    """Read an approver's public key, as :func:`bridge.pem.public_key` does; return its SubjectPublicKeyInfo in DER.

    Raises ``PUBLIC_KEY_INVALID`` if it is no RSA key of 2048 bits.
    """
    try:
        key, why = public_key(encoded), ""
    except (ValueError, UnsupportedAlgorithm) as error:
        key, why = None, f" The file cannot be used: {error}."
    if not isinstance(key, rsa.RSAPublicKey) or key.key_size != APPROVER_KEY_BITS:
        raise HsmError(
            ReturnCode.PUBLIC_KEY_INVALID,
            f"An approver's key is an RSA key of {APPROVER_KEY_BITS} bits, given as PEM: "
            f"`openssl genrsa -out key.pem {APPROVER_KEY_BITS}`, then `openssl rsa -in key.pem -pubout`.{why}",
        )
    return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def is_signed(public_key: bytes, digest: bytes, signature: bytes) -> bool:
    """Tell whether a signature, RSA PKCS#1 v1.5 over a SHA-256 digest, was made with an approver's key."""
    key = load_der_public_key(public_key)
    if not isinstance(key, rsa.RSAPublicKey):
        raise AssertionError("approvers have RSA keys")
    try:
        key.verify(signature, digest, padding.PKCS1v15(), Prehashed(SHA256()))
    except InvalidSignature:
        return False
    return True


def require_key_quorum(quorum: KeyQuorum, users: int) -> None:
    """Refuse quorum values that a key cannot have: ``ATTRIBUTE_VALUE_INVALID``.

    ``users`` says how many may use the key, its owner included.
    """
    if quorum == NO_QUORUM:
        return
    if min(quorum) < MIN_QUORUM:
        raise HsmError(
            ReturnCode.ATTRIBUTE_VALUE_INVALID,
            "The manage key and use key quorum values must be set to a value greater than 1, both or neither.",
        )
    if max(quorum) > MAX_QUORUM:
        raise invalid_value(f"a quorum value is {MIN_QUORUM} to {MAX_QUORUM}, and not {max(quorum)}")
    if max(quorum) > users:
        raise invalid_value(
            f"the key would need {max(quorum)} approvals, and its owner and those who share it are {users}; share it "
            "with more crypto users"
        )


def invalid_value(reason: str) -> HsmError:
    """Return the refusal of a quorum value."""
    return HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"Invalid quorum value provided. Here {reason}.")
