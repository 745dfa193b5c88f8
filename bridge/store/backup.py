"""Backups: all that a clone of a cluster begins with, in one file that a passphrase seals.

The page docs/backups.md describes the format. Every later version reads it.
"""

from __future__ import annotations

import hashlib
import json
import secrets
import struct
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.membership import Membership
from bridge.engine.settings import Settings
from bridge.engine.storage import Encoded, Masker
from bridge.store.certificate_files import IDENTITY
from bridge.store.codec import CLUSTER_NAME, KEY, SETTINGS_NAME, USER, decode, decode_settings, encode
from bridge.store.home import CERTIFICATES
from bridge.store.masking import MaskingKey
from bridge.store.passphrase import KEY_BYTES, seal_key, unseal_key
from bridge.text import json_value

MAX_BYTES = 2**31 - 1
"""Bytes of a backup."""

_FORMAT = b"hsmbridge backup 1"
_FILE = b"file "
_LENGTHS = struct.Struct(">III")
_NONCE = 12
_CHECKSUM = hashlib.sha256().digest_size


Progress = Callable[[str, int, int], None]
"""Takes what is being done, how many are done, and how many there are."""

_SHOW_EVERY = 500


@dataclass(frozen=True)
class Backup:
    """All that a clone begins with; it was ``created`` at a time such as ``2026-12-21T15:00:00Z``.

    The clone has ``masking`` in common with the cluster. ``records`` are settings, users, keys, and the certificates
    among the keys. ``membership`` is that of its first HSM, but for name and address. ``files`` are the home's
    certificates by their paths in it; those that end with a slash are folders.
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
        """How many token keys it has."""
        return sum(name.startswith(KEY) for name, _, _ in self.records)

    @property
    def users(self) -> int:
        """How many users it has."""
        return sum(name.startswith(USER) for name, _, _ in self.records)


def with_progress(records: Sequence[Encoded], what: str, progress: Progress) -> Iterator[Encoded]:
    """Give records, and tell now and then how many of them are done."""
    for done, record in enumerate(records):
        if done % _SHOW_EVERY == 0:
            progress(what, done, len(records))
        yield record


def seal(backup: Backup, passphrase: str, progress: Progress, *, random: bool = False) -> bytes:
    """Return the file of a backup; ``random`` is as for :func:`seal_key`.

    Raises ``PIN_INVALID`` if the passphrase is empty or no text.
    """
    key, nonce = secrets.token_bytes(KEY_BYTES), secrets.token_bytes(_NONCE)
    about = {"created": backup.created, **seal_key(key, passphrase, _FORMAT.decode(), random=random)}
    header = b"%s\n%s\n" % (_FORMAT, json.dumps(about).encode())
    content = b"".join(_LENGTHS.pack(*map(len, part)) + b"".join(part) for part in _parts(backup, progress))
    sealed = header + nonce + AESGCM(key).encrypt(nonce, content, header)
    return sealed + hashlib.sha256(sealed).digest()


def _parts(backup: Backup, progress: Progress) -> Iterator[Encoded]:
    yield CLUSTER_NAME, backup.masking.lineage, backup.masking.key
    yield encode(backup.membership)
    yield from with_progress(backup.records, "Writing", progress)
    for name, content in backup.files.items():
        yield _FILE + name.encode(), b"", content


def unseal(path: Path, data: bytes, passphrase: str) -> Backup:
    """Return a backup from the data of its file; the path is for messages.

    Raises ``PIN_INCORRECT`` for a wrong passphrase, and ``ENCRYPTED_DATA_INVALID`` if it is no backup, was changed or
    cut, or is newer than this hsmbridge.
    """
    sealed, checksum = data[:-_CHECKSUM], data[-_CHECKSUM:]
    if hashlib.sha256(sealed).digest() != checksum:
        raise _changed(path)
    known, about, rest = (*sealed.split(b"\n", 2), b"", b"")[:3]
    if known != _FORMAT:
        raise _newer(path)
    try:
        content = json_value(about)
        key = unseal_key(content, passphrase, _FORMAT.decode())
        if key is None:
            raise HsmError(ReturnCode.PIN_INCORRECT, f"Wrong passphrase for the backup {path}.")
        header = sealed[: -len(rest)]
        opened = AESGCM(key).decrypt(rest[:_NONCE], rest[_NONCE:], header)
    except (InvalidTag, KeyError, TypeError, ValueError):
        raise _changed(path) from None
    try:
        return _backup(content["created"], opened)
    except (KeyError, TypeError, ValueError, struct.error):
        raise _newer(path) from None


def _backup(created: str, content: bytes) -> Backup:
    start, end = 0, len(content)
    masking: Masker | None = None
    membership = Membership()
    records: list[Encoded] = []
    files: dict[str, bytes] = {}
    while start < end:
        lengths = _LENGTHS.unpack_from(content, start)
        start += _LENGTHS.size
        part = []
        for length in lengths:
            part.append(content[start : start + length])
            start += length
        name, readable, secret = part
        if name == CLUSTER_NAME:
            masking = MaskingKey(secret, readable)
        elif name.startswith(_FILE):
            files[_inside(name[len(_FILE) :].decode())] = secret
        else:
            record = decode(name, readable, secret)
            if isinstance(record, Membership):
                membership = record
            else:
                records.append((name, readable, secret))
    if masking is None:
        raise KeyError(CLUSTER_NAME)
    return Backup(created, masking, records, membership, files)


def _inside(name: str) -> str:
    """Return the path of a file, which must be among the certificates: others say what programs run."""
    parts = PurePosixPath(name).parts or ("",)
    if parts[0] not in (CERTIFICATES, IDENTITY) or ".." in parts:
        raise ValueError(name)
    return name


def _changed(path: Path) -> HsmError:
    return HsmError(
        ReturnCode.ENCRYPTED_DATA_INVALID,
        f"The backup {path} was changed or cut, or the file is none: copy it again from where it was made.",
    )


def _newer(path: Path) -> HsmError:
    return HsmError(
        ReturnCode.ENCRYPTED_DATA_INVALID,
        f"The backup {path} was made by a newer hsmbridge: restore it with that version, or a later one.",
    )
