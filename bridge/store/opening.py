"""Opening the HSMs of a home."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from contextlib import closing
from pathlib import Path
from sqlite3 import Connection
from weakref import finalize

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.hsm import Hsm
from bridge.engine.session_state import Presence
from bridge.engine.settings import PROFILES, HsmType, Profile
from bridge.store import master_key
from bridge.store.change_counter import in_use
from bridge.store.database import Database
from bridge.store.errors import tampering_error, translate_errors
from bridge.store.files import make_private
from bridge.store.home import (
    GENERATION,
    MASTER_KEY,
    Passphrase,
    options_for_hsm,
    passphrase_from_environment,
    require_home,
)
from bridge.store.ledger import read_hsm
from bridge.store.logged_in_users import HomePresence
from bridge.store.mounts import warn_unless_local
from bridge.store.read_only import ReadOnlyStorage, open_for_reading, retry_if_modified
from bridge.store.schema import VERSION, migrate, version_of
from bridge.store.seal import Sealer
from bridge.store.sql_storage import SqlStorage
from bridge.store.sqlite import DATABASE, connect, connect_without_sync, is_read_only


def open_home(
    home: Path,
    passphrase: Passphrase = passphrase_from_environment,
    clock: Callable[[], float] = time.time,
    profiles: Mapping[HsmType, Profile] = PROFILES,
) -> Hsm:
    """Open a home's first HSM, as if it were alone; other processes may have it open too.

    The passphrase is asked only if the master key is sealed; by default it is ``HSMBRIDGE_PASSPHRASE``. The clock
    returns seconds since 1970, and the profiles say what each type of HSM holds.

    Raises ``TOKEN_NOT_PRESENT`` if there is no home, it cannot be read, or has another schema version;
    ``PIN_INCORRECT`` for the passphrase; ``DEVICE_ERROR`` if what is stored was changed.
    """
    with translate_errors(home):
        require_home(home)
        warn_unless_local(home)
        return open_hsm(home, read_master_key(home, passphrase), HomePresence(home), clock, profiles)


def read_master_key(home: Path, passphrase: Passphrase) -> bytes:
    """Return the key of a home's records; raises as :func:`open_home`."""
    file = home / MASTER_KEY
    return master_key.read(file, passphrase() if master_key.needs_passphrase(file) else None)


def open_hsm(
    folder: Path,
    key: bytes,
    presence: Presence,
    clock: Callable[[], float] = time.time,
    profiles: Mapping[HsmType, Profile] = PROFILES,
) -> Hsm:
    """Open one HSM of a home with the home's master key; the folder of the first HSM is the home itself."""
    with translate_errors(folder):
        make_private(folder / DATABASE)
        storage = open_read_only(folder, key) if is_read_only(folder / DATABASE) else open_storage(folder, key)
        try:
            hsm = Hsm(storage, presence, clock, profiles)
        except BaseException:
            storage.close()
            raise
        # That of a cluster is let go, and not closed, when it is removed: other threads may be using it.
        finalize(hsm, storage.close).atexit = False
        return hsm


def open_storage(home: Path, key: bytes) -> SqlStorage:
    """Open what an HSM stores; raises as :func:`open_home`."""
    database, light = (Database(home / DATABASE, way) for way in (connect, connect_without_sync))
    try:
        with database.writing() as connection:
            if 0 < version_of(connection, home) < VERSION and in_use(home / GENERATION):
                raise HsmError(
                    ReturnCode.FUNCTION_FAILED,
                    f"The home {home} was written by an older hsmbridge, which has it open: stop its daemon with "
                    f"`hsmbridge serve --stop{options_for_hsm(home)}`, or end the program that uses it, and try again.",
                )
            migrate(connection, home)
            home_id = _home_id(connection, home)
        storage = SqlStorage(home, database, light, Sealer(key, home_id))
    except BaseException:
        light.close()
        database.close()
        raise
    try:
        storage.switch_on()
    except BaseException:
        storage.close()
        raise
    return storage


def open_read_only(home: Path, key: bytes) -> ReadOnlyStorage:
    """Open what a home stores, and change nothing; raises as :func:`open_home`."""

    def read_home_id() -> bytes:
        with closing(open_for_reading(home / DATABASE)) as database, database.reading() as connection:
            return _home_id(connection, home)

    return ReadOnlyStorage(home, Sealer(key, retry_if_modified(home / DATABASE, read_home_id)))


def _home_id(connection: Connection, folder: Path) -> bytes:
    home_id = read_hsm(connection, folder).home_id
    file = folder / MASTER_KEY
    if file.exists() and home_id.hex() != master_key.home_of(file):
        raise tampering_error(folder, f"{MASTER_KEY} belongs to another home than {DATABASE}")
    return home_id
