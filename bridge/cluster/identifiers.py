"""Identifiers and addresses of clusters and HSMs; reading them needs neither the master key nor a login."""

from __future__ import annotations

import base64
import secrets
from collections.abc import Iterable, Sequence
from dataclasses import replace
from ipaddress import IPv4Address
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.state.membership import Membership, Power
from bridge.store.disk.layout import CLUSTERS
from bridge.store.home.hsms import hsm_folders
from bridge.store.home.summary import Device, device

_LETTERS = "abcdefghijklmnopqrstuvwxyz234567"
_IDENTIFIER_LETTERS = 11
_FIRST_ADDRESS = IPv4Address("127.0.1.1")


def new_identifier(kind: str = "hsm") -> str:
    """Return a new identifier in AWS's format, such as ``hsm-lgavqitns2a``."""
    letters = "".join(secrets.choice(_LETTERS) for _ in range(_IDENTIFIER_LETTERS))
    return f"{kind}-{letters}"


def address_of(number: int) -> str:
    """Return the default address of an HSM."""
    return str(_FIRST_ADDRESS + number)


def with_identifier(membership: Membership, serial: bytes) -> Membership:
    """Fill in the identifier and address of an HSM that has always been alone, and so has stored none."""
    identifier = membership.identifier or f"hsm-{_short_serial(serial)}"
    address = membership.address or address_of(membership.number)
    return replace(membership, identifier=identifier, address=address)


def devices(home: Path, *, skip_unreadable: bool = False) -> Sequence[Device]:
    """Return a cluster's HSMs in the order of their numbers.

    Raises:
        HsmError: as :func:`device`, if one of them cannot be read and is not skipped.
    """
    existing = []
    for folder in hsm_folders(home):
        try:
            found = device(folder)
        except HsmError:
            if skip_unreadable:
                continue
            raise

        membership = with_identifier(found.membership, found.serial)
        if membership.power is not Power.REMOVED:
            existing.append(found._replace(membership=membership))
    return sorted(existing, key=lambda each: each.membership.number)


def select_hsm[H](identifier: str, hsms: Iterable[tuple[Membership, H]]) -> H:
    """Return the HSM with an identifier, address or number.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if there is none.
    """
    for membership, hsm in hsms:
        if identifier in (membership.identifier, membership.address, str(membership.number)):
            return hsm
    raise HsmError(
        ReturnCode.ARGUMENTS_BAD, f"The cluster has no HSM {identifier!r}; `hsmbridge cluster list` lists them."
    )


def cluster_identifier(home: Path) -> str | None:
    """Return a home's cluster identifier, from its folder or its first HSM's serial number; None without an HSM."""
    if home.parent.name == CLUSTERS:
        return home.name
    try:
        return f"cluster-{_short_serial(device(home).serial)}"
    except HsmError:
        return None


def _short_serial(serial: bytes) -> str:
    return base64.b32encode(serial).decode().lower()[:_IDENTIFIER_LETTERS]
