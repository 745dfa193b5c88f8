"""HSMs, their certificates and their users, as both tools name and print them."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from bridge.cli.client_sdk3.syntax import Misused
from bridge.cli.file_io import read
from bridge.engine import HsmError, KeyInfo, ReturnCode, Role, Session
from bridge.engine.users import FIRST_ADMIN, UserInfo
from bridge.store.certificate_files import CA, CERTIFICATE, CUSTOMER_CA, HARDWARE, HSM, IDENTITY, MAKER, SERVER
from bridge.store.home import CERTIFICATES

_INFO = (
    ("Model", "model"),
    ("Serial Number", "serial-number"),
    ("FIPS state", "fips-state"),
    ("Manufacturer ID", "vendor"),
    ("Hardware Major", "hardware-version-major"),
    ("Hardware Minor", "hardware-version-minor"),
    ("Firmware Major", "firmware-version-major"),
    ("Firmware Minor", "firmware-version-minor"),
    ("Build Number", "firmware-build-number"),
    ("Firmware ID", "firmware-id"),
)

_CERTIFICATES: Mapping[int, str] = {1: MAKER, 2: HARDWARE, 4: CUSTOMER_CA, 8: CERTIFICATE, 16: HSM}
"""The roots of the maker and the customer, and what they signed: the hardware's certificate and the cluster's."""
_OF_HOME: Mapping[int, str] = {4: CA, 8: SERVER}
"""Those of a home that AWS's interfaces did not make."""


def described(session: Session) -> str:
    """Return what ``getHSMInfo`` prints of an HSM."""
    known = session.hsm_info()
    rows = "".join(f"\t{name:<21}:{known[field]}\n" for name, field in _INFO)
    return f"\n\t{'Label':<21}:cavium\n{rows}\n"


def certificate(home: Path, kind: int) -> bytes:
    """Return a cluster's certificate by the number of its type; raises ``TOKEN_NOT_PRESENT`` if it has none yet."""
    if kind not in _CERTIFICATES:
        raise Misused(f"There is no type {kind}; 4 is the customer's root, 8 the cluster's certificate.")
    identity = home / IDENTITY
    if identity.is_dir():
        file, remedy = identity / _CERTIFICATES[kind], "`aws cloudhsmv2 initialize-cluster` brings the customer's"
    elif kind in _OF_HOME:
        file, remedy = home / CERTIFICATES / _OF_HOME[kind], "`hsmbridge certs create` makes them"
    else:
        raise Misused("An emulated HSM has no manufacturer, and so no certificate of one: 4 and 8 are there.")
    if not file.exists():
        raise HsmError(
            ReturnCode.TOKEN_NOT_PRESENT, f"The cluster has no certificate of the type {kind} yet: {remedy}."
        )
    return read(file)


TYPES = {
    "CO": Role.ADMIN,
    "PCO": Role.ADMIN,
    "CU": Role.CRYPTO_USER,
    "PRECO": Role.UNACTIVATED_ADMIN,
    "AU": Role.APPLIANCE_USER,
}
"""The roles by type; AWS's tools know the first admin, who is an admin like others, as PCO."""


def role_of(user_type: str) -> Role:
    """Return the role that a type stands for."""
    if user_type not in TYPES:
        raise Misused(f"There is no user type {user_type!r}; there are {', '.join(TYPES)}, in capitals.")
    return TYPES[user_type]


def type_of(user: UserInfo) -> str:
    """Return a user's type."""
    if (user.role, user.name) == (Role.ADMIN, FIRST_ADMIN):
        return "PCO"
    return next(name for name, role in TYPES.items() if role is user.role)


def numbered(session: Session) -> dict[int, UserInfo]:
    """Return the users by number."""
    return {user.number: user for user in session.users()}


def user_of(session: Session, number: int) -> UserInfo:
    """Return the user of a number."""
    users = numbered(session)
    if number not in users:
        raise Misused(f"There is no user {number}; `listUsers` shows the numbers.")
    return users[number]


def owner_text(session: Session, key: KeyInfo) -> str:
    """Say who may use a key, and how many must approve it."""
    numbers = {user.name: number for number, user in numbered(session).items() if user.role is Role.CRYPTO_USER}
    text = f"\n\tOwned by user {numbers.get(key.owner, 0)}\n"
    if key.shared_with:
        shared = "".join(f"\t\t {number}\n" for number in sorted(numbers.get(name, 0) for name in key.shared_with))
        text += f"\n\talso, shared to following {len(key.shared_with)} user(s):\n\n{shared}"
    if approvals := max(key.quorum):
        text += f"\t {approvals} Users need to approve to use/manage this key\n"
    return text


def yes(answer: bool) -> str:
    """Write an answer as the tables of users do."""
    return "YES" if answer else "NO"
