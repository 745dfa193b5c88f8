"""The backup file, sealed with a passphrase.

docs/development/formats.md describes the format, which all later versions read.
"""

from __future__ import annotations

import hashlib
import json
import secrets
import struct
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from io import BytesIO
from pathlib import Path, PurePosixPath

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.model.settings import Settings
from bridge.engine.state.membership import Membership
from bridge.engine.state.storage import Encoded, Masker
from bridge.store.disk.layout import CERTIFICATES, IDENTITY
from bridge.store.formats.masked_objects import MaskingKey
from bridge.store.formats.passphrase import KEY_BYTES, seal_key, unseal_key
from bridge.store.formats.records import CLUSTER_NAME, KEY, SETTINGS_NAME, USER, decode, decode_settings, encode
from bridge.text import json_value

MAX_BYTES = 2**31 - 1
_FORMAT = b"hsmbridge backup 1"
_FILE = b"file "
_LENGTHS = struct.Struct(">III")
_NONCE = 12
_CHECKSUM = hashlib.sha256().digest_size
_PROGRESS_STEP = 500

Progress = Callable[[str, int, int], None]
"""Receives the name of the activity, the number of finished items, and the total."""


@dataclass(frozen=True)
class Backup:
    """The content of a backup.

    Attributes:
        created: a time such as ``2026-12-21T15:00:00Z``.
        records: settings, users, keys and stored certificates.
        membership: for the clone's first HSM, without name and address.
        files: the home's certificates by relative path; paths of folders end with a slash.
    """

    created: str
    masking: Masker = field(repr=False)
    records: Sequence[Encoded] = field(repr=False)
    membership: Membership
    files: Mapping[str, bytes] = field(repr=False)

    @property
    def settings(self) -> Settings:
        """The settings of the HSM."""
        return next(decode_settings(*parts) for name, *parts in self.records if name == SETTINGS_NAME)

    @property
    def keys(self) -> int:
        """The number of token keys."""
        return sum(name.startswith(KEY) for name, _, _ in self.records)

    @property
    def users(self) -> int:
        """The number of users."""
        return sum(name.startswith(USER) for name, _, _ in self.records)


def with_progress(records: Sequence[Encoded], activity: str, progress: Progress) -> Iterator[Encoded]:
    """Yield records, and report the progress."""
    for done, record in enumerate(records):
        if done % _PROGRESS_STEP == 0:
            progress(activity, done, len(records))
        yield record


def seal(backup: Backup, passphrase: str, progress: Progress, *, random: bool = False) -> bytes:
    """Return the content of the backup file; see :func:`seal_key` for ``random`` and the errors."""
    key = secrets.token_bytes(KEY_BYTES)
    about = {"created": backup.created, **seal_key(key, passphrase, _FORMAT.decode(), random=random)}
    header = b"%s\n%s\n" % (_FORMAT, json.dumps(about).encode())

    content = b"".join(_pack(*part) for part in _parts(backup, progress))
    nonce = secrets.token_bytes(_NONCE)
    sealed = header + nonce + AESGCM(key).encrypt(nonce, content, header)
    return sealed + hashlib.sha256(sealed).digest()


def _pack(name: bytes, readable: bytes, secret: bytes) -> bytes:
    return _LENGTHS.pack(len(name), len(readable), len(secret)) + name + readable + secret


def _parts(backup: Backup, progress: Progress) -> Iterator[Encoded]:
    yield CLUSTER_NAME, backup.masking.lineage, backup.masking.key
    yield encode(backup.membership)
    yield from with_progress(backup.records, "Writing", progress)
    for name, content in backup.files.items():
        yield _FILE + name.encode(), b"", content


def unseal(path: Path, data: bytes, passphrase: str) -> Backup:
    """Decrypt and parse a backup file; the path is for messages.

    Raises:
        HsmError: ``PIN_INCORRECT`` for a wrong passphrase; ``ENCRYPTED_DATA_INVALID`` for a damaged, foreign or newer
            file.
    """
    sealed = data[:-_CHECKSUM]
    checksum = data[-_CHECKSUM:]
    if hashlib.sha256(sealed).digest() != checksum:
        raise _changed_error(path)

    version, _, rest = sealed.partition(b"\n")
    if version != _FORMAT:
        raise _newer_error(path)

    about, _, rest = rest.partition(b"\n")
    header = sealed[: len(sealed) - len(rest)]
    try:
        content = json_value(about)
        key = unseal_key(content, passphrase, _FORMAT.decode())
        if key is None:
            raise HsmError(ReturnCode.PIN_INCORRECT, f"Wrong passphrase for the backup {path}.")
        plaintext = AESGCM(key).decrypt(rest[:_NONCE], rest[_NONCE:], header)
    except InvalidTag, KeyError, TypeError, ValueError:
        raise _changed_error(path) from None

    try:
        return _parse(content["created"], plaintext)
    except KeyError, TypeError, ValueError, struct.error:
        raise _newer_error(path) from None


def _parse(created: str, content: bytes) -> Backup:
    masking = None
    membership = Membership()
    records = list[Encoded]()
    files = dict[str, bytes]()

    stream = BytesIO(content)
    while lengths := stream.read(_LENGTHS.size):
        name, readable, secret = map(stream.read, _LENGTHS.unpack(lengths))
        if name == CLUSTER_NAME:
            masking = MaskingKey(secret, readable)
        elif name.startswith(_FILE):
            path = _checked_path(name.removeprefix(_FILE).decode())
            files[path] = secret
        else:
            record = decode(name, readable, secret)
            if isinstance(record, Membership):
                membership = record
            else:
                records.append((name, readable, secret))

    if masking is None:
        raise KeyError(CLUSTER_NAME)
    return Backup(created, masking, records, membership, files)


def _checked_path(name: str) -> str:
    """Refuse a path outside the folders of certificates: other files of a home decide which programs run."""
    parts = PurePosixPath(name).parts
    if not parts or parts[0] not in (CERTIFICATES, IDENTITY) or ".." in parts:
        raise ValueError(name)
    return name


def _changed_error(path: Path) -> HsmError:
    return HsmError(
        ReturnCode.ENCRYPTED_DATA_INVALID,
        f"The backup {path} was changed or cut, or the file is not a backup: copy it again from where it was made.",
    )


def _newer_error(path: Path) -> HsmError:
    return HsmError(
        ReturnCode.ENCRYPTED_DATA_INVALID,
        f"The backup {path} was made by a newer hsmbridge: restore it with that version, or a later one.",
    )
