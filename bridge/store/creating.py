"""Creating homes and HSMs, as a whole or not at all."""

from __future__ import annotations

import errno
import secrets
import shutil
from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing, contextmanager
from pathlib import Path
from types import MappingProxyType

from bridge.engine.hsm import Hsm
from bridge.engine.membership import HANDLES_PER_HSM, Membership
from bridge.engine.settings import HsmType, Mode
from bridge.engine.storage import Encoded, Masker
from bridge.store import master_key
from bridge.store.codec import CLUSTER_NAME, SERIAL_NAME
from bridge.store.database import Database
from bridge.store.errors import translate_errors
from bridge.store.files import draft_folder, sync, write_new
from bridge.store.home import MASTER_KEY, is_free, not_empty_error, require_no_home
from bridge.store.ledger import Ledger
from bridge.store.logged_in_users import HomePresence
from bridge.store.masking import MaskingKey
from bridge.store.mounts import warn_unless_local
from bridge.store.opening import open_hsm, open_storage
from bridge.store.passphrase import KEY_BYTES
from bridge.store.schema import INSERT, migrate
from bridge.store.seal import Sealer
from bridge.store.sqlite import DATABASE

_FIRST_HANDLE = 0x40000
"""Below are the numbers of the HSM itself; CloudHSM's own handles begin there too."""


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
    """Create a home with an HSM, its admin and its first crypto user; either all of it is created or nothing.

    The folder must not exist, or be empty. Without a passphrase the master key is kept in a file of mode 0600.
    Passwords are UTF-8; see :meth:`Hsm.initialize` for them, the users, the mode and the type.

    Raises ``DEVICE_MEMORY`` or ``TOKEN_NOT_PRESENT`` if the folder cannot be written, and as :func:`require_no_home`
    and :meth:`Hsm.initialize`.
    """
    with _drafting(home, passphrase) as new, _new_hsm(*new) as hsm:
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
    """Create a home with an HSM as AWS hands it out: its admin has no password before ``cluster activate``.

    ``membership`` is None for an HSM that is alone, and ``files`` are as for :func:`restore_home`. The other arguments
    and the errors are those of :func:`create_home`.
    """
    with _drafting(home, passphrase, files) as new, _new_hsm(*new) as hsm:
        hsm.initialize_unactivated(mode, hsm_type)
        if membership is not None:
            with hsm.changing() as transaction:
                transaction.put(membership)


def _new_hsm(folder: Path, key: bytes, home_id: bytes) -> closing[Hsm]:
    """Open a new HSM without users, for a block."""
    write_hsm(folder, Sealer(key, home_id), MaskingKey.new())
    warn_unless_local(folder)
    return closing(open_hsm(folder, key, HomePresence(folder)))


def restore_home(
    home: Path,
    *,
    masking: Masker,
    records: Iterable[Encoded],
    membership: Membership,
    files: Mapping[str, bytes],
    passphrase: str | None,
) -> None:
    """Create a home with an HSM that has what another one had; either all of it is created or nothing.

    The HSM is as for :func:`write_copy`. ``files`` are others of the home, by their paths in it; those that end with a
    slash are folders. Folder, passphrase and errors are those of :func:`create_home`.
    """
    with _drafting(home, passphrase, files) as new:
        write_copy(*new, masking, records, membership)


@contextmanager
def _drafting(
    home: Path, passphrase: str | None, files: Mapping[str, bytes] = MappingProxyType({})
) -> Iterator[tuple[Path, bytes, bytes]]:
    """Give an empty folder, which becomes the home with the end of the block; if that raises there is none.

    The new home's master key and identifier come with the folder.
    """
    require_no_home(home)
    with translate_errors(home):
        home = home.resolve()
        home.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        with draft_folder(home) as draft:
            key, home_id = secrets.token_bytes(KEY_BYTES), secrets.token_bytes(16)
            yield draft, key, home_id
            # What a process leaves behind that is killed before is encrypted.
            for name, content in files.items():
                if name.endswith("/"):
                    (draft / name).mkdir(mode=0o700)
                else:
                    write_new(draft / name, content)
            master_key.write(draft / MASTER_KEY, key, home_id, passphrase)
            sync(draft)
            _put_in_place(draft, home)


@contextmanager
def staged_home(home: Path) -> Iterator[Path]:
    """Give a path at which a block creates a home and adds to it; that becomes ``home``, unless the block raises."""
    require_no_home(home)
    with translate_errors(home):
        home = home.resolve()
        home.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        with draft_folder(home) as draft:
            # Not the draft itself: its lock would be that of the cluster too.
            yield draft / "home"
            _put_in_place(draft / "home", home)
            draft.rmdir()


def _put_in_place(draft: Path, home: Path) -> None:
    try:
        draft.replace(home)
        sync(home.parent)
    except OSError as error:
        if error.errno in (errno.ENOTEMPTY, errno.EEXIST):
            if not is_free(home):
                raise not_empty_error(home) from None
        elif error.errno not in (errno.EBUSY, errno.EXDEV):
            raise
        _fill_in(draft, home)


def _fill_in(draft: Path, home: Path) -> None:
    """Move a home into a folder that cannot be replaced; it is none until the master key is there, which comes last."""
    home.chmod(0o700)
    written: list[Path] = []
    try:
        for entry in sorted(draft.iterdir(), key=lambda entry: entry.name == MASTER_KEY):
            written.append(home / entry.name)
            if entry.is_dir():
                shutil.copytree(entry, written[-1])
            else:
                write_new(written[-1], entry.read_bytes())
    except OSError as error:
        taken = isinstance(error, FileExistsError)
        # Keep what somebody else has made there meanwhile.
        for path in written[: -1 if taken else None]:
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink(missing_ok=True)
        if taken:
            raise not_empty_error(home) from None
        raise
    sync(home)
    shutil.rmtree(draft)


def write_copy(
    folder: Path, key: bytes, home_id: bytes, masking: Masker, records: Iterable[Encoded], membership: Membership
) -> None:
    """Write the files of an HSM that begins with another one's masking key, settings, users and keys.

    ``key`` is the home's master key, and ``home_id`` identifies the HSM's own records. Raises as
    :class:`bridge.engine.storage.Storage`.
    """
    write_hsm(folder, Sealer(key, home_id), masking, membership.number)
    with closing(open_storage(folder, key)) as storage:
        storage.changes_since(0)
        with storage.transaction() as transaction:
            for record in records:
                transaction.put_encoded(*record)
            transaction.put(membership)


def write_hsm(folder: Path, sealer: Sealer, masking: Masker, number: int = 0) -> None:
    """Write the files of a new HSM without users, which has a number and the masking key of its cluster.

    Raises OSError if a file cannot be written, and sqlite3.Error if the database cannot.
    """
    file, first = folder / DATABASE, number * HANDLES_PER_HSM + _FIRST_HANDLE
    # SQLite gives its other files the mode of this one.
    write_new(file, b"")
    records = ((SERIAL_NAME, secrets.token_bytes(16), b""), (CLUSTER_NAME, masking.lineage, masking.key))
    with closing(Database(file)) as database, database.writing() as connection:
        migrate(connection, folder)
        for name, readable_part, secret in records:
            connection.execute(INSERT, (name, 1, readable_part, sealer.seal(name, 1, readable_part, secret)))
        ledger = Ledger(sealer).seal(1, first, {name: 1 for name, _, _ in records})
        connection.execute("INSERT INTO hsm VALUES (?, ?, ?, ?)", (sealer.home_id, 1, first, ledger))
