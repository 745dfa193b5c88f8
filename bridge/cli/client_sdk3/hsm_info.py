"""HSMs, their certificates and their users, as both tools name and print them."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from bridge.cli.client_sdk3.syntax import CommandError
from bridge.cli.terminal.files import read
from bridge.engine import HsmError, KeyInfo, ReturnCode, Role, Session
from bridge.engine.model.users import FIRST_ADMIN, UserInfo
from bridge.store.disk.layout import CA, CERTIFICATE, CERTIFICATES, CUSTOMER_CA, HARDWARE, HSM, IDENTITY, MAKER, SERVER
from bridge.system.path_checks import exists, is_dir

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
"""The manufacturer's and the customer's roots, and the hardware and cluster certificates that they signed."""
_HOME_CERTIFICATES: Mapping[int, str] = {4: CA, 8: SERVER}
"""The certificates of a home that was not created through AWS's API."""


def hsm_info_text(session: Session) -> str:
    """Return the output of ``getHSMInfo``."""
    known = session.hsm_info()
    rows = "".join(f"\t{name:<21}:{known[field]}\n" for name, field in _INFO)
    return f"\n\t{'Label':<21}:cavium\n{rows}\n"


def certificate(home: Path, kind: int) -> bytes:
    """Return a cluster's certificate by the number of its type.

    Raises:
        CommandError: if the type is unknown, or this kind of home never has it.
        HsmError: ``TOKEN_NOT_PRESENT`` if the cluster has no such certificate yet.
    """
    if kind not in _CERTIFICATES:
        raise CommandError(f"There is no type {kind}; 4 is the customer's root, 8 the cluster's certificate.")

    identity = home / IDENTITY
    if is_dir(identity):
        file = identity / _CERTIFICATES[kind]
        remedy = "`aws cloudhsmv2 initialize-cluster` installs the customer's"
    elif kind in _HOME_CERTIFICATES:
        file = home / CERTIFICATES / _HOME_CERTIFICATES[kind]
        remedy = "`hsmbridge certs create` makes them"
    else:
        raise CommandError("An emulated HSM has no manufacturer certificate: use type 4 or 8.")

    if not exists(file):
        raise HsmError(ReturnCode.TOKEN_NOT_PRESENT, f"The cluster has no certificate of type {kind} yet: {remedy}.")
    return read(file)


TYPES = {
    "CO": Role.ADMIN,
    "PCO": Role.ADMIN,
    "CU": Role.CRYPTO_USER,
    "PRECO": Role.UNACTIVATED_ADMIN,
    "AU": Role.APPLIANCE_USER,
}
"""Roles by user type. AWS's tools call the first admin PCO, but it is an admin like any other."""


def parse_user_type(user_type: str) -> Role:
    """Return the role of a user type.

    Raises:
        CommandError: if the type is unknown.
    """
    if user_type not in TYPES:
        raise CommandError(f"There is no user type {user_type!r}; there are {', '.join(TYPES)}, in capitals.")
    return TYPES[user_type]


def user_type_name(user: UserInfo) -> str:
    """Return a user's type."""
    if user.role == Role.ADMIN and user.name == FIRST_ADMIN:
        return "PCO"
    return next(name for name, role in TYPES.items() if role is user.role)


def user_by_number(session: Session, number: int) -> UserInfo:
    """Return the user with this number.

    Raises:
        CommandError: if there is none.
    """
    users = {user.number: user for user in session.users()}
    if number not in users:
        raise CommandError(f"There is no user {number}; `listUsers` shows the numbers.")
    return users[number]


def owner_text(session: Session, key: KeyInfo) -> str:
    """Describe a key's owner, shares and quorum."""
    numbers = {user.name: user.number for user in session.users() if user.role is Role.CRYPTO_USER}
    text = f"\n\tOwned by user {numbers.get(key.owner, 0)}\n"

    if key.shared_with:
        text += f"\n\talso, shared to following {len(key.shared_with)} user(s):\n\n"
        for number in sorted(numbers.get(name, 0) for name in key.shared_with):
            text += f"\t\t {number}\n"

    if approvals := max(key.quorum):
        text += f"\t {approvals} Users need to approve to use/manage this key\n"
    return text


def yes_or_no(answer: bool) -> str:
    """Format a flag for the tables of users."""
    return "YES" if answer else "NO"
