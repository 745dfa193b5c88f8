"""Identifiers and addresses of clusters and HSMs; to read them takes neither the master key nor a login."""

from __future__ import annotations

import base64
import secrets
from collections.abc import Iterable, Sequence
from dataclasses import replace
from ipaddress import IPv4Address
from pathlib import Path
from typing import TypeVar

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.membership import Membership, Power
from bridge.store.contents import Device, device
from bridge.store.home import CLUSTERS
from bridge.store.hsm_folders import hsm_folders

_Hsm = TypeVar("_Hsm")

_LETTERS = "abcdefghijklmnopqrstuvwxyz234567"

_FIRST_ADDRESS = IPv4Address("127.0.1.1")


def new_identifier(kind: str = "hsm") -> str:
    """Return a new identifier as AWS makes them, such as ``hsm-lgavqitns2a``."""
    return f"{kind}-{''.join(secrets.choice(_LETTERS) for _ in range(11))}"


def address_of(number: int) -> str:
    """Return the address that an HSM has if nobody chose another."""
    return str(_FIRST_ADDRESS + number)


def with_identifier(known: Membership, serial: bytes) -> Membership:
    """Return an HSM's place in its cluster; one that was always alone has had no need of a name."""
    identifier = known.identifier or f"hsm-{_short(serial)}"
    return replace(known, identifier=identifier, address=known.address or address_of(known.number))


def devices(home: Path) -> Sequence[Device]:
    """Return a cluster's HSMs in the order of their numbers; raises as :func:`bridge.store.open_home`."""
    found = [device(folder) for folder in hsm_folders(home)]
    found = [each._replace(membership=with_identifier(each.membership, each.serial)) for each in found]
    there = (each for each in found if each.membership.power is not Power.REMOVED)
    return sorted(there, key=lambda each: each.membership.number)


def select_hsm(identifier: str, hsms: Iterable[tuple[Membership, _Hsm]]) -> _Hsm:
    """Return which HSM an identifier, an address or a number means; raises ``ARGUMENTS_BAD`` if none."""
    for known, hsm in hsms:
        if identifier in (known.identifier, known.address, str(known.number)):
            return hsm
    raise HsmError(
        ReturnCode.ARGUMENTS_BAD, f"The cluster has no HSM {identifier!r}; `hsmbridge cluster list` lists them."
    )


def cluster_identifier(home: Path) -> str | None:
    """Return the identifier of the cluster in a home; None if there is none.

    It is the folder's name, where that is one, and otherwise follows from the serial number of the first HSM.
    """
    if home.parent.name == CLUSTERS:
        return home.name
    try:
        return f"cluster-{_short(device(home).serial)}"
    except HsmError:
        return None


def _short(serial: bytes) -> str:
    return base64.b32encode(serial).decode().lower()[:11]
