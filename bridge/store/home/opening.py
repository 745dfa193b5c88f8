"""Open the HSMs of a home."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import closing
from pathlib import Path
from sqlite3 import Connection
from weakref import finalize

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.hsm import Hsm
from bridge.engine.model.profiles import PROFILES, HsmType, Profile
from bridge.engine.state.session import Presence
from bridge.store.database.change_counter import in_use
from bridge.store.database.database import Database
from bridge.store.database.ledger import read_hsm
from bridge.store.database.read_only import ReadOnlyStorage, open_for_reading, retry_if_modified
from bridge.store.database.schema import VERSION, migrate, version_of
from bridge.store.database.storage import SqlStorage
from bridge.store.disk.errors import tampering_error, translate_errors
from bridge.store.disk.layout import (
    GENERATION,
    MASTER_KEY,
    Passphrase,
    options_for_hsm,
    passphrase_from_environment,
    require_home,
)
from bridge.store.disk.mounts import warn_unless_local
from bridge.store.disk.private_files import make_private
from bridge.store.disk.sqlite import DATABASE, connect_without_sync, is_read_only
from bridge.store.formats.sealer import Sealer
from bridge.store.home import master_key
from bridge.store.home.presence import HomePresence
from bridge.system import real_time
from bridge.system.closing import close_on_error
from bridge.system.path_checks import exists


def open_home(
    home: Path,
    passphrase: Passphrase = passphrase_from_environment,
    clock: Callable[[], float] = real_time.time,
    profiles: Mapping[HsmType, Profile] = PROFILES,
) -> Hsm:
    """Open a home's first HSM, without its cluster; other processes may have it open too.

    Args:
        passphrase: is called only if the master key is sealed.
        clock: returns seconds since 1970.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` for a missing, unreadable or newer home; ``ACTION_PROHIBITED`` for another
            user's; ``PIN_INCORRECT`` for a missing or wrong passphrase; ``DEVICE_ERROR`` if the stored data was
            changed; ``FUNCTION_FAILED`` if an older hsmbridge has it open; and as :func:`translate_errors`.
    """
    with translate_errors(home):
        require_home(home)
        warn_unless_local(home)
        key = read_master_key(home, passphrase)
        return open_hsm(home, key, HomePresence(home), clock, profiles)


def read_master_key(home: Path, passphrase: Passphrase) -> bytes:
    """Return the master key of a home.

    Raises:
        HsmError, OSError: as :func:`master_key.read`.
    """
    file = home / MASTER_KEY
    if master_key.needs_passphrase(file):
        return master_key.read(file, passphrase())
    return master_key.read(file, None)


def open_hsm(
    folder: Path,
    key: bytes,
    presence: Presence,
    clock: Callable[[], float] = real_time.time,
    profiles: Mapping[HsmType, Profile] = PROFILES,
) -> Hsm:
    """Open the HSM in a folder with the home's master key."""
    with translate_errors(folder):
        make_private(folder / DATABASE)
        storage: ReadOnlyStorage | SqlStorage
        if is_read_only(folder / DATABASE):
            storage = open_read_only(folder, key)
        else:
            storage = open_storage(folder, key)

        with close_on_error(storage):
            hsm = Hsm(storage, presence, clock, profiles)

        # A cluster drops a removed HSM without closing it, because other threads may be using it.
        finalizer = finalize(hsm, storage.close)
        finalizer.atexit = False
        return hsm


def open_storage(home: Path, key: bytes, *, durable: bool = True) -> SqlStorage:
    """Open the storage of an HSM, and migrate it if it is old.

    Args:
        durable: commits wait for the disk. Otherwise a crash of the machine may lose the last ones.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` if it is of a newer hsmbridge; ``FUNCTION_FAILED`` if an older one has it open;
            ``DEVICE_ERROR`` if the stored data was changed; and as :func:`translate_errors`.
        OSError, sqlite3.Error: for the caller's :func:`translate_errors`.
    """
    unsynced = Database(home / DATABASE, connect_without_sync)
    database = Database(home / DATABASE) if durable else unsynced
    with close_on_error(database), close_on_error(unsynced):
        with database.write_transaction() as connection:
            if 0 < version_of(connection, home) < VERSION and in_use(home / GENERATION):
                raise HsmError(
                    ReturnCode.FUNCTION_FAILED,
                    f"The home {home} was written by an older hsmbridge, which has it open: "
                    f"stop its daemon with `hsmbridge serve --stop{options_for_hsm(home)}`, "
                    "or end the program that uses it, and try again.",
                )
            migrate(connection, home)
            home_id = _home_id(connection, home)

        storage = SqlStorage(home, database, unsynced, Sealer(key, home_id))
        with close_on_error(storage):
            storage.count_start()
    return storage


def open_read_only(home: Path, key: bytes) -> ReadOnlyStorage:
    """Open the storage of an HSM without changing it.

    Raises:
        HsmError, OSError, sqlite3.Error: as :func:`open_storage`.
    """

    def read_home_id() -> bytes:
        with closing(open_for_reading(home / DATABASE)) as database, database.read_transaction() as connection:
            return _home_id(connection, home)

    home_id = retry_if_modified(home / DATABASE, read_home_id)
    return ReadOnlyStorage(home, Sealer(key, home_id))


def _home_id(connection: Connection, folder: Path) -> bytes:
    home_id = read_hsm(connection, folder).home_id
    file = folder / MASTER_KEY
    if exists(file) and home_id.hex() != master_key.home_of(file):
        raise tampering_error(folder, f"{MASTER_KEY} belongs to another home than {DATABASE}")
    return home_id
