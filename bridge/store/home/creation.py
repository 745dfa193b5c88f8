"""Create homes and HSMs, completely or not at all."""

from __future__ import annotations

import errno
import secrets
import shutil
from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing, contextmanager
from pathlib import Path
from types import MappingProxyType

from bridge.engine.errors import HsmError
from bridge.engine.hsm import Hsm
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.state.membership import HANDLES_PER_HSM, Membership
from bridge.engine.state.storage import Encoded, Masker
from bridge.store.database.database import Database
from bridge.store.database.ledger import Ledger
from bridge.store.database.schema import INSERT, migrate
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import MASTER_KEY, is_free, not_empty_error, require_no_home
from bridge.store.disk.mounts import warn_unless_local
from bridge.store.disk.private_files import draft_folder, sync, tentative_folders, write_new
from bridge.store.disk.sqlite import DATABASE
from bridge.store.formats.masked_objects import MaskingKey
from bridge.store.formats.passphrase import KEY_BYTES
from bridge.store.formats.records import CLUSTER_NAME, SERIAL_NAME
from bridge.store.formats.sealer import Sealer
from bridge.store.home import master_key
from bridge.store.home.opening import open_hsm, open_storage
from bridge.store.home.presence import HomePresence

_FIRST_HANDLE = 0x40000  # as in CloudHSM; lower numbers belong to the HSM itself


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

    The folder must be missing or empty. Without a passphrase, only the file mode 0600 protects the master key. Raises
    ``DEVICE_MEMORY`` or ``TOKEN_NOT_PRESENT`` if the folder cannot be written, and as :func:`require_no_home` and
    :meth:`Hsm.initialize`, which explains the other arguments.
    """
    with _new_home(home, passphrase) as new, _new_hsm(*new) as hsm:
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
    with _new_home(home, passphrase, files) as new, _new_hsm(*new) as hsm:
        hsm.initialize_unactivated(mode, hsm_type)
        if membership is not None:
            with hsm.transaction() as transaction:
                transaction.put(membership)


def _new_hsm(folder: Path, key: bytes, home_id: bytes) -> closing[Hsm]:
    _write_empty_hsm(folder, Sealer(key, home_id), MaskingKey.new())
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
    """Create a home with a copy of another HSM; see :func:`write_copy` and :func:`create_home`.

    ``files`` are further files of the home by relative path; paths of folders end with a slash.
    """
    with _new_home(home, passphrase, files) as new:
        write_copy(*new, masking, records, membership)


@contextmanager
def _new_home(
    home: Path, passphrase: str | None, files: Mapping[str, bytes] = MappingProxyType({})
) -> Iterator[tuple[Path, bytes, bytes]]:
    """Yield an empty folder, a new master key and a new identifier; the folder becomes the home after the block."""
    with staged_home(home) as draft:
        draft.mkdir(mode=0o700)
        key = secrets.token_bytes(KEY_BYTES)
        home_id = secrets.token_bytes(16)
        yield draft, key, home_id
        # Secrets come last: a process that is killed earlier leaves only encrypted data.
        for name, content in files.items():
            if name.endswith("/"):
                (draft / name).mkdir(mode=0o700)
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
        home.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        with draft_folder(home) as draft:
            # Not the draft itself, which is locked: a cluster locks its folder too.
            staged = draft / "home"
            try:
                yield staged
            except HsmError as error:
                if str(staged) not in error.message:
                    raise
                # The user has never seen the temporary path.
                raise HsmError(error.code, error.message.replace(str(staged), str(home))) from None
            _move_home(staged, home)
            draft.rmdir()


def _move_home(draft: Path, home: Path) -> None:
    try:
        draft.replace(home)
        sync(home.parent)
    except OSError as error:
        if error.errno in (errno.ENOTEMPTY, errno.EEXIST):
            if not is_free(home):
                raise not_empty_error(home) from None
        elif error.errno not in (errno.EBUSY, errno.EXDEV):
            raise
        _copy_home(draft, home)


def _copy_home(draft: Path, home: Path) -> None:
    """Copy a home into a folder that cannot be replaced; the master key, which makes it a home, comes last."""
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
        is_taken = isinstance(error, FileExistsError)
        # Keep a file that another process has created meanwhile.
        for path in written[: -1 if is_taken else None]:
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink(missing_ok=True)
        if is_taken:
            raise not_empty_error(home) from None
        raise
    sync(home)
    shutil.rmtree(draft)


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
    first = number * HANDLES_PER_HSM + _FIRST_HANDLE
    # SQLite gives its other files the mode of this one.
    write_new(file, b"")
    records = ((SERIAL_NAME, secrets.token_bytes(16), b""), (CLUSTER_NAME, masking.lineage, masking.key))
    with closing(Database(file)) as database, database.write_transaction() as connection:
        migrate(connection, folder)
        for name, readable_part, secret in records:
            connection.execute(INSERT, (name, 1, readable_part, sealer.seal(name, 1, readable_part, secret)))
        ledger = Ledger(sealer).seal(1, first, {name: 1 for name, _, _ in records})
        connection.execute("INSERT INTO hsm VALUES (?, ?, ?, ?)", (sealer.home_id, 1, first, ledger))
