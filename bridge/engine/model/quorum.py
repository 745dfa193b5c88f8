"""Quorum authentication, M of N: values, tokens and approvals (user guide, "quorum-auth-chsm-cli").

A token allows one operation of one service, in the login that created it. Approvers sign its SHA-256 digest.
"""

from __future__ import annotations

import secrets
import struct
from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple

from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.asymmetric.utils import Prehashed
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_der_public_key

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.limits import APPROVER_KEY_BITS, MAX_QUORUM, MAX_TOKEN_SECONDS, MIN_QUORUM, MIN_TOKEN_SECONDS
from bridge.engine.model.users import Actor, Role, User
from bridge.pem import public_key

OFF = 1
"""The quorum value of a service that needs no approval."""

NO_KEY = 0
"""The key of a token whose service takes none."""

_RECORD = struct.Struct(">HHIQ16s32sQQ")
_VERSION = 1
_NUMBER_BITS = 32
_NONCE_BYTES = 16
_DEFAULT_SECONDS = 600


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
        """The role that creates and approves tokens for the service."""
        if self in KEY_SERVICES:
            return Role.CRYPTO_USER
        return Role.ADMIN


ADMIN_SERVICES = (Service.USER, Service.QUORUM, Service.CLUSTER)
"""The HSM has a quorum value for each of these."""
KEY_SERVICES = (Service.KEY_USAGE, Service.KEY_MANAGEMENT)
"""Each key has its own quorum values for these."""

# 3 and 4 are CloudHSM's; its other numbers are not published.
_NUMBERS = {
    Service.USER: 3,
    Service.QUORUM: 4,
    Service.CLUSTER: 5,
    Service.REGISTRATION: 6,
    Service.KEY_USAGE: 7,
    Service.KEY_MANAGEMENT: 8,
}


class KeyQuorum(NamedTuple):
    """The approvals that a key needs, 0 for none: to wrap, unwrap, share or change it, and to sign with it."""

    manage: int = 0
    use: int = 0


NO_QUORUM = KeyQuorum()


class Timeouts(NamedTuple):
    """A token's lifetime in seconds: from its generation to its approval, and after its approval."""

    generated: int = _DEFAULT_SECONDS
    approved: int = _DEFAULT_SECONDS

    def changed(self, generated: int | None, approved: int | None) -> Timeouts:
        """Return new lifetimes, where None keeps a value.

        Raises:
            HsmError: ``ATTRIBUTE_VALUE_INVALID`` if one is out of range.
        """
        for seconds in (generated, approved):
            if seconds is not None and not MIN_TOKEN_SECONDS <= seconds <= MAX_TOKEN_SECONDS:
                raise HsmError(
                    ReturnCode.ATTRIBUTE_VALUE_INVALID,
                    f"A timeout of tokens has {MIN_TOKEN_SECONDS} to {MAX_TOKEN_SECONDS} seconds, not {seconds}.",
                )
        return Timeouts(generated or self.generated, approved or self.approved)

    def seconds_left(self, created: int, now_ms: int) -> int:
        """Return the time until a token expires, negative afterwards; ``created`` is seconds since 1970."""
        return created + self.generated - now_ms // 1000


class Signature(NamedTuple):
    """An approver's RSA PKCS#1 v1.5 signature with SHA-256; a ``role`` of None means the service's role."""

    username: str
    role: Role | None
    signature: bytes


class Approval(NamedTuple):
    """A token's approval data with the signatures of approvers, as a signed token file holds them."""

    approval_data: bytes
    signatures: tuple[Signature, ...] = ()


class TokenInfo(NamedTuple):
    """The description of a token.

    Attributes:
        approvals: always 0, because they arrive with the operation.
        expires_in: seconds.
    """

    role: Role
    name: str
    service: Service
    key: int | None
    required: int
    approvals: int
    expires_in: int


def approval_of(approval_data: bytes, signatures: Iterable[object]) -> Approval:
    """Build an approval from a door's tuples of name, role or None, and signature.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if a signature has another form.
    """
    return Approval(approval_data, tuple(_signature(each) for each in signatures))


def _signature(given: object) -> Signature:
    match given:
        case (str(name), None, bytes(signature)):
            return Signature(name, None, signature)
        case (str(name), "admin" | "crypto-user" as role, bytes(signature)):
            return Signature(name, Role(role), signature)

    raise HsmError(
        ReturnCode.ARGUMENTS_BAD,
        f"A signature is the approver's name, its role ({Role.ADMIN}, {Role.CRYPTO_USER} or none), and bytes.",
        finding=NO_FINDING,
    )


@dataclass(frozen=True)
class Token:
    """A token: ``number`` is unique and has 32 bits, ``key`` is a handle or 0, ``created`` is seconds since 1970."""

    number: int
    service: Service
    role: Role
    name: str
    login: str
    key: int
    nonce: bytes
    created: int

    def belongs_to(self, user: Actor | User) -> bool:
        """Return whether this user created it, in any login."""
        return self.role == user.role and self.name == user.name

    @property
    def approval_data(self) -> bytes:
        """The 80 bytes that approvers sign: version, service, number, key, nonce, user name, time, zero; big-endian."""
        service = _NUMBERS[self.service]
        name = self.name.encode()
        return _RECORD.pack(_VERSION, service, self.number, self.key, self.nonce, name, self.created, 0)


def new_token(service: Service, actor: Actor, key: int, now: int, tokens: Iterable[Token]) -> Token:
    """Create a token at a time in seconds; ``key`` is 0 for none, ``tokens`` are the existing ones."""
    taken = {token.number for token in tokens}
    number = secrets.randbits(_NUMBER_BITS)
    while number in taken:
        number = secrets.randbits(_NUMBER_BITS)

    nonce = secrets.token_bytes(_NONCE_BYTES)
    return Token(number, service, actor.role, actor.name, actor.login, key, nonce, now)


def approver_key(encoded: bytes) -> bytes:
    """Parse an approver's RSA public key, and return its SubjectPublicKeyInfo.

    Raises:
        HsmError: ``PUBLIC_KEY_INVALID`` unless it is an RSA key of 2048 bits.
    """
    try:
        key = public_key(encoded)
        why = ""
    except (ValueError, UnsupportedAlgorithm) as error:
        key = None
        why = f" The file cannot be used: {error}."

    if not isinstance(key, rsa.RSAPublicKey) or key.key_size != APPROVER_KEY_BITS:
        raise HsmError(
            ReturnCode.PUBLIC_KEY_INVALID,
            f"An approver's key is an RSA key of {APPROVER_KEY_BITS} bits, given as PEM: "
            f"`openssl genrsa -out key.pem {APPROVER_KEY_BITS}`, then `openssl rsa -in key.pem -pubout`.{why}",
            finding="unsupported-key",
        )
    return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def is_signed(public_key: bytes, digest: bytes, signature: bytes) -> bool:
    """Return whether an approver's key made a signature, RSA PKCS#1 v1.5 over a SHA-256 digest."""
    key = load_der_public_key(public_key)
    if not isinstance(key, rsa.RSAPublicKey):
        raise AssertionError("approvers have RSA keys")

    try:
        key.verify(signature, digest, padding.PKCS1v15(), Prehashed(SHA256()))
    except InvalidSignature:
        return False
    return True


def require_key_quorum(quorum: KeyQuorum, users: int) -> None:
    """Refuse invalid quorum values for a key with this many users, its owner included.

    Raises:
        HsmError: ``ATTRIBUTE_VALUE_INVALID`` if only one is set, or one is out of range or above the number of users.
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
            f"the key would need {max(quorum)} approvals, but has only {users} users, its owner included; "
            "share it with more crypto users"
        )


def invalid_value(reason: str) -> HsmError:
    """Return the refusal of a quorum value."""
    return HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"Invalid quorum value provided. Reason: {reason}.")
