"""Describe a home without its master key or a login: the numbers of keys and users, and its HSMs."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from sqlite3 import Connection
from typing import NamedTuple

from bridge.engine.model.profiles import PROFILES
from bridge.engine.model.settings import Settings
from bridge.engine.model.users import Role
from bridge.engine.state.membership import Membership
from bridge.store.database.read_only import open_for_reading
from bridge.store.disk.errors import tampering_error, translate_errors
from bridge.store.disk.layout import require_home
from bridge.store.disk.sqlite import DATABASE
from bridge.store.formats import records as record_format
from bridge.store.home.hsms import hsm_folders


class Contents(NamedTuple):
    """The numbers of token keys and users, and the limit for users."""

    keys: int
    users: int
    max_users: int


def contents(home: Path) -> Contents:
    """Count the keys and users of the home's HSM that has the most keys.

    Raises:
        HsmError: as :func:`require_home` and :func:`device`.
    """
    require_home(home)
    return max(map(count_contents, hsm_folders(home)), key=lambda each: (each.keys, each.users))


def count_contents(folder: Path) -> Contents:
    """Count the keys and users of the HSM in a folder."""
    with _read_unverified(folder) as connection:
        max_users = PROFILES[_settings(connection).hsm_type].users
        return Contents(_count(connection, record_format.KEY), _count(connection, record_format.USER), max_users)


class Device(NamedTuple):
    """The description of an HSM.

    Attributes:
        activated: whether its admin has a password.
        lineage: that of the masking key; empty for old homes, which derive it from the master key.
    """

    serial: bytes
    membership: Membership
    settings: Settings
    activated: bool
    folder: Path
    lineage: bytes


def device(folder: Path) -> Device:
    """Describe the HSM in a folder.

    Raises:
        HsmError: ``DEVICE_ERROR`` if a record cannot be decoded; and as :func:`translate_errors`.
    """
    with _read_unverified(folder) as connection:
        serial = _readable_part(connection, record_format.SERIAL_NAME)
        lineage = _readable_part(connection, record_format.CLUSTER_NAME)

        membership = Membership()
        if record := _readable_part(connection, record_format.MEMBERSHIP_NAME):
            membership = record_format.decode_membership(record)

        activated = not _count(connection, record_format.user_name(Role.UNACTIVATED_ADMIN, ""))
        return Device(serial, membership, _settings(connection), activated, folder, lineage)


def _count(connection: Connection, prefix: bytes) -> int:
    query = "SELECT count(*) FROM records WHERE sealed IS NOT NULL AND name BETWEEN ? AND ?"
    (count,) = connection.execute(query, (prefix, prefix + b"\xff")).fetchone()
    return int(count)


def _readable_part(connection: Connection, name: bytes) -> bytes:
    row = connection.execute("SELECT readable FROM records WHERE name = ?", (name,)).fetchone()
    return row[0] if row else b""


def _settings(connection: Connection) -> Settings:
    return record_format.decode_settings(_readable_part(connection, record_format.SETTINGS_NAME) or b"{}")


@contextmanager
def _read_unverified(folder: Path) -> Iterator[Connection]:
    with (
        translate_errors(folder),
        closing(open_for_reading(folder / DATABASE)) as database,
        database.read_transaction() as connection,
    ):
        try:
            yield connection
        except ValueError, TypeError, KeyError, AttributeError:
            raise tampering_error(folder, "a record is not what was written") from None
