"""Create homes and HSMs, completely or not at all."""

from __future__ import annotations

import errno
import os
import secrets
import shutil
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from types import MappingProxyType
from typing import NamedTuple

from bridge.engine.errors import HsmError
from bridge.engine.hsm import Hsm
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.state.membership import HANDLES_PER_HSM, Membership
from bridge.engine.state.storage import Encoded, Masker
from bridge.quoting import message_line
from bridge.store.database.database import Database
from bridge.store.database.ledger import Ledger
from bridge.store.database.schema import INSERT, migrate
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import (
    MASTER_KEY,
    UNFINISHED,
    UNFINISHED_NAMES,
    is_free,
    not_empty_error,
    require_no_home,
    unfinished_parts,
)
from bridge.store.disk.mounts import warn_unless_local
from bridge.store.disk.private_files import draft_folder, make_folder, sync, tentative_folders, write_new
from bridge.store.disk.sqlite import DATABASE
from bridge.store.formats.masked_objects import MaskingKey
from bridge.store.formats.passphrase import KEY_BYTES
from bridge.store.formats.records import CLUSTER_NAME, SERIAL_NAME
from bridge.store.formats.sealer import Sealer
from bridge.store.home import master_key
from bridge.store.home.opening import open_hsm, open_storage
from bridge.store.home.presence import HomePresence
from bridge.system.files import make_private_folder, remove_folder, replace
from bridge.system.locks import PathLock
from bridge.system.path_checks import is_dir
from bridge.system.users import restrict

FIRST_HANDLE = 0x40000  # as in CloudHSM; lower numbers belong to the HSM itself


class _NewHome(NamedTuple):
    """An empty folder that will become a home, with its master key and its identifier."""

    folder: Path
    key: bytes
    home_id: bytes


def create_home(
    home: Path,
    *,
    admin_password: bytes,
    user: str,
    password: bytes,
    passphrase: str | None = None,
    mode: Mode | None = None,
    hsm_type: HsmType = HsmType.HSM2M_MEDIUM,
    random_passwords: bool = False,
) -> None:
    """Create a home with an HSM, its admin and its first crypto user.

    :meth:`Hsm.initialize` explains the other arguments.

    Args:
        home: a missing or empty folder.
        passphrase: protects the master key; with None, only the file mode 0600 does.

    Raises:
        HsmError: ``DEVICE_MEMORY`` or ``TOKEN_NOT_PRESENT`` if the folder cannot be written; ``PIN_INVALID`` for an
            empty or invalid passphrase; and as :func:`require_no_home` and :meth:`Hsm.initialize`.
    """
    with _new_home(home, passphrase) as new, _new_hsm(new) as hsm:
        hsm.initialize(admin_password, user, password, mode, hsm_type, random_passwords=random_passwords)


def create_unactivated_home(
    home: Path,
    *,
    passphrase: str | None = None,
    mode: Mode | None = None,
    hsm_type: HsmType = HsmType.HSM2M_MEDIUM,
    membership: Membership | None = None,
    files: Mapping[str, bytes] = MappingProxyType({}),
) -> None:
    """Create a home with an HSM as AWS delivers it: its admin has no password before ``cluster activate``.

    ``membership`` is None for a single HSM. See :func:`restore_home` for ``files``, :func:`create_home` for the rest.
    """
    with _new_home(home, passphrase, files) as new, _new_hsm(new) as hsm:
        hsm.initialize_unactivated(mode, hsm_type)
        if membership is not None:
            with hsm.transaction() as transaction:
                transaction.put(membership)


def _new_hsm(new: _NewHome) -> closing[Hsm]:
    _write_empty_hsm(new.folder, Sealer(new.key, new.home_id), MaskingKey.new())
    warn_unless_local(new.folder)
    return closing(open_hsm(new.folder, new.key, HomePresence(new.folder)))


def restore_home(
    home: Path,
    *,
    masking: Masker,
    records: Iterable[Encoded],
    membership: Membership,
    files: Mapping[str, bytes],
    passphrase: str | None,
) -> None:
    """Create a home with a copy of another HSM; see :func:`write_copy` and :func:`create_home`.

    Args:
        files: further files of the home, by relative path; paths of folders end with a slash.
    """
    with _new_home(home, passphrase, files) as new:
        write_copy(new.folder, new.key, new.home_id, masking, records, membership)


@contextmanager
def _new_home(
    home: Path, passphrase: str | None, files: Mapping[str, bytes] = MappingProxyType({})
) -> Iterator[_NewHome]:
    """Yield an empty folder, a new master key and a new identifier; the folder becomes the home after the block."""
    with staged_home(home) as draft:
        make_private_folder(draft)
        key = secrets.token_bytes(KEY_BYTES)
        home_id = secrets.token_bytes(16)
        yield _NewHome(draft, key, home_id)

        # Secrets come last: a process that is killed earlier leaves only encrypted data.
        for name, content in files.items():
            if name.endswith("/"):
                make_private_folder(draft / name)
            else:
                write_new(draft / name, content)
        master_key.write(draft / MASTER_KEY, key, home_id, passphrase)
        sync(draft)


@contextmanager
def staged_home(home: Path) -> Iterator[Path]:
    """Yield a temporary path at which the block creates a home; move it to ``home`` unless the block raises."""
    require_no_home(home)
    with translate_errors(home), tentative_folders(home):
        home = home.resolve()
        make_folder(home.parent)

        with draft_folder(home) as draft:
            # Not the draft itself, which is locked: a cluster locks its folder too.
            staged = draft / "home"
            try:
                yield staged
            except HsmError as error:
                # The user has never seen the temporary path.
                error.message = message_line(error.message.replace(str(staged), str(home)))
                error.args = (error.message,)
                raise

            _move_home(staged, home)
            draft.rmdir()


def _move_home(draft: Path, home: Path) -> None:
    try:
        replace(draft, home)
        sync(home.parent)
    except OSError as error:
        if error.errno in (errno.ENOTEMPTY, errno.EEXIST):
            if not is_free(home):
                raise not_empty_error(home) from None
        elif error.errno not in (errno.EBUSY, errno.EXDEV):
            raise
        _copy_home(draft, home)


def _copy_home(draft: Path, home: Path) -> None:
    """Copy a home into a folder that cannot be replaced, in the place of what a killed process has left there."""
    with closing(PathLock(home)) as lock:
        if not lock.try_lock() or not is_free(home):
            raise not_empty_error(home)

        restrict(home)
        _remove_unfinished(home)
        names = sorted(entry.name for entry in draft.iterdir() if entry.name != MASTER_KEY)
        if any(os.path.lexists(home / name) for name in names):
            raise not_empty_error(home)

        try:
            _copy_parts(draft, home, names)
            remove_folder(draft)
            # This one step makes the folder a home, and ends the right to remove its parts.
            replace(home / UNFINISHED / MASTER_KEY, home / MASTER_KEY)
            sync(home)
        finally:
            with suppress(OSError):  # the next attempt removes the rest, and a complete home ignores it
                _remove_unfinished(home)


def _copy_parts(draft: Path, home: Path, names: Sequence[str]) -> None:
    """Copy all but the master key to its place, after listing it for :func:`unfinished_parts`."""
    make_private_folder(home / UNFINISHED)
    write_new(home / UNFINISHED / UNFINISHED_NAMES, b"\n".join(map(os.fsencode, names)))
    write_new(home / UNFINISHED / MASTER_KEY, (draft / MASTER_KEY).read_bytes())
    sync(home / UNFINISHED)

    for name in names:
        # Commands read the configuration also in a folder without an HSM, so it must never be there in part.
        copy = home / UNFINISHED / name
        if is_dir(draft / name):
            shutil.copytree(draft / name, copy)
        else:
            write_new(copy, (draft / name).read_bytes())
        replace(copy, home / name)
    sync(home)


def _remove_unfinished(home: Path) -> None:
    """Remove the parts of an unfinished copy, and last of all their list."""
    for name in (*unfinished_parts(home), UNFINISHED):
        if is_dir(home / name):
            shutil.rmtree(home / name)
        else:
            (home / name).unlink(missing_ok=True)


def write_copy(
    folder: Path, key: bytes, home_id: bytes, masking: Masker, records: Iterable[Encoded], membership: Membership
) -> None:
    """Write an HSM with another one's masking key, settings, users and keys; ``key`` is the home's master key."""
    _write_empty_hsm(folder, Sealer(key, home_id), masking, membership.number)
    with closing(open_storage(folder, key)) as storage:
        storage.changes_since(0)
        with storage.transaction() as transaction:
            for record in records:
                transaction.put_encoded(*record)
            transaction.put(membership)


def _write_empty_hsm(folder: Path, sealer: Sealer, masking: Masker, number: int = 0) -> None:
    file = folder / DATABASE
    # SQLite gives its other files the mode of this one.
    write_new(file, b"")

    records = (
        (SERIAL_NAME, secrets.token_bytes(16), b""),
        (CLUSTER_NAME, masking.lineage, masking.key),
    )
    with closing(Database(file)) as database, database.write_transaction() as connection:
        migrate(connection, folder)
        for name, readable_part, secret in records:
            sealed = sealer.seal(name, 1, readable_part, secret)
            connection.execute(INSERT, (name, 1, readable_part, sealed))

        first_handle = number * HANDLES_PER_HSM + FIRST_HANDLE
        ledger = Ledger(sealer).seal(1, first_handle, {name: 1 for name, _, _ in records})
        connection.execute("INSERT INTO hsm VALUES (?, ?, ?, ?)", (sealer.home_id, 1, first_handle, ledger))
