"""Facts about a home that need neither its master key nor a login: how full it is, and what its HSMs are."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from sqlite3 import Connection
from typing import NamedTuple

from bridge.engine.membership import Membership
from bridge.engine.settings import PROFILES, Settings
from bridge.engine.users import Role
from bridge.store.codec import (
    CLUSTER_NAME,
    KEY,
    MEMBERSHIP_NAME,
    SERIAL_NAME,
    SETTINGS_NAME,
    USER,
    decode_membership,
    decode_settings,
)
from bridge.store.errors import tampering_error, translate_errors
from bridge.store.home import require_home
from bridge.store.hsm_folders import hsm_folders
from bridge.store.read_only import open_for_reading
from bridge.store.sqlite import DATABASE

_COUNT = "SELECT count(*) FROM records WHERE sealed IS NOT NULL AND name BETWEEN ? AND ?"
_SETTINGS = "SELECT readable FROM records WHERE name = ?"
_UNACTIVATED = USER + f"{Role.UNACTIVATED_ADMIN} ".encode()


class Contents(NamedTuple):
    """The numbers of token keys and users in a home, and how many users there can be."""

    keys: int
    users: int
    max_users: int


def contents(home: Path) -> Contents:
    """Count what lies in a home: in that of its HSMs which has the most keys."""
    require_home(home)
    return max(map(count_contents, hsm_folders(home)), key=lambda each: (each.keys, each.users))


def count_contents(folder: Path) -> Contents:
    """Count what lies in the HSM in a folder, which is the home's or lies in it."""
    with _reading(folder) as connection:
        (keys,), (users,) = (connection.execute(_COUNT, (kind, kind + b"\xff")).fetchone() for kind in (KEY, USER))
        row = connection.execute(_SETTINGS, (SETTINGS_NAME,)).fetchone()
        return Contents(keys, users, PROFILES[decode_settings(*row or ()).hsm_type].users)


class Device(NamedTuple):
    """The description of an HSM, with its place in the cluster as it is written, and the folder of its files.

    The settings have its type and mode. It is ``activated`` if its admin has a password. ``lineage`` is as in
    :class:`bridge.store.masking.MaskingKey`; empty where only the master key tells it.
    """

    serial: bytes
    membership: Membership
    settings: Settings
    activated: bool
    folder: Path
    lineage: bytes


def device(folder: Path) -> Device:
    """Return what the HSM in a folder is."""
    with _reading(folder) as connection:
        serial, membership, settings, lineage = (
            (connection.execute(_SETTINGS, (name,)).fetchone() or (b"",))[0]
            for name in (SERIAL_NAME, MEMBERSHIP_NAME, SETTINGS_NAME, CLUSTER_NAME)
        )
        (waiting,) = connection.execute(_COUNT, (_UNACTIVATED, _UNACTIVATED + b"\xff")).fetchone()
        return Device(
            serial,
            decode_membership(membership) if membership else Membership(),
            decode_settings(settings or b"{}"),
            not waiting,
            folder,
            lineage,
        )


@contextmanager
def _reading(folder: Path) -> Iterator[Connection]:
    """Begin to read records whose seal nobody verifies here."""
    with (
        translate_errors(folder),
        closing(open_for_reading(folder / DATABASE)) as database,
        database.reading() as connection,
    ):
        try:
            yield connection
        except (ValueError, TypeError, KeyError, AttributeError):
            raise tampering_error(folder, "a record is not what was written") from None
