"""Recognise keys, keystores and backups by their content, so that no command replaces one by a slip.

A bare secret key, or a wrapped key without a header, is only random bytes, and cannot be recognised.
"""

from __future__ import annotations

import os
import re
from contextlib import suppress
from enum import StrEnum
from pathlib import Path

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.pem import REFERENCE_MARK, Block, blocks
from bridge.store.disk.layout import home_around
from bridge.store.disk.private_files import is_device
from bridge.text import ascii_text, base64_bytes


class Kind(StrEnum):
    """What a precious file is, in the words of a message."""

    KEYSTORE = "a keystore"
    PRIVATE_KEY = "a private key"
    BACKUP = "a backup of a cluster"
    SECRET_KEY = "a secret key, such as that of a backup"  # noqa: S105 - its description
    MASKED_KEY = "a masked key"
    WRAPPED_KEY = "a wrapped key"
    MASTER_KEY = "the master key of an HSM"
    DATABASE = "a database"
    LOGIN = "a saved login with passwords"


_SNAPSHOTS = (Kind.BACKUP, Kind.MASKED_KEY, Kind.WRAPPED_KEY)
"""Copies of what is in an HSM. Scripts write them again and again, so a new one may replace its own kind."""

_HEAD_BYTES = 1024 * 1024  # in PEM, the key may follow many certificates
_ZIP = b"PK\x03\x04"
_REFERENCE = REFERENCE_MARK + b"\0"  # with the handle's first byte, since OpenSSH's comment may have the word too

_LENGTH = rb"(?:[\x00-\x80]|\x81.|\x82..|\x83...|\x84....)"
_SEQUENCE = rb"\x30" + _LENGTH
_PKCS = rb"\x06.\x2a\x86\x48\x86\xf7\x0d\x01"  # an object identifier below 1.2.840.113549.1

_BEGINNINGS = (
    (Kind.KEYSTORE, _SEQUENCE + rb"\x02\x01\x03" + _SEQUENCE + _PKCS),  # PKCS#12, and so CloudHSM
    (Kind.KEYSTORE, rb"\xfe\xed\xfe\xed|\xce\xce\xce\xce"),  # JKS and JCEKS
    (Kind.KEYSTORE, rb"\0\0\0[\0-\2]\0\0\0\x14"),  # BKS and UBER
    (Kind.KEYSTORE, _SEQUENCE * 3 + _PKCS + rb"\x05"),  # BCFKS
    (Kind.PRIVATE_KEY, _SEQUENCE + rb"\x02\x01[\0\1][\x02\x04\x30]"),  # PKCS#1, SEC 1 and PKCS#8
    (Kind.PRIVATE_KEY, _SEQUENCE * 2 + _PKCS + rb"[\x05\x0c]"),  # encrypted PKCS#8
    (Kind.PRIVATE_KEY, rb"PuTTY-User-Key-File-|---- BEGIN SSH2 ENCRYPTED PRIVATE"),
    (Kind.PRIVATE_KEY, rb'(?=\s*\{.*"kty"\s*:).*"[dk]"\s*:'),  # JSON Web Key
    (Kind.BACKUP, rb"hsmbridge backup \d"),
    (Kind.SECRET_KEY, rb"(?:[\w+/-]{43}=?|[0-9a-fA-F]{64})\r?\n?\Z"),  # 256 bits in Base64 or hexadecimal
    (Kind.MASKED_KEY, rb"HSMM[\x01-\x08]"),
    (Kind.WRAPPED_KEY, rb"hsmbridge wrapped key \d"),
    (Kind.MASTER_KEY, rb'\{\s*"format": "hsmbridge master key'),
    (Kind.DATABASE, rb"SQLite format 3\0"),
)
_LOGIN_LINE = re.compile(r"^(?:export |\$env:)(?:HSM|HSMBRIDGE_\w+)_PASSWORD ?=", re.MULTILINE)


def refuse_to_replace(path: Path, new: Kind | None = None) -> None:
    """Check a file that a command is about to write. Call it before the command changes anything.

    Args:
        new: what the command writes, if that is precious too.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the file, or the one that it links to, is precious.
    """
    old = kind_of_file(path)
    if old is None or (old is new and old in _SNAPSHOTS):
        return

    raise HsmError(
        ReturnCode.ARGUMENTS_BAD,
        f"{path} is {old}, and this command would replace it: name another file for the output.",
        finding=NO_FINDING,
    )


def refuse_same_file(option: str, path: Path, other_option: str, other_path: Path) -> None:
    """Check that a command's output is not the file of another of its options. Neither need exist yet.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if both paths lead to one regular file.
    """
    if _is_same_file(path, other_path):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"{option} and {other_option} are both the file {path}, which this command would replace: "
            f"name another file for {option}. Nothing was changed.",
            finding=NO_FINDING,
        )


def _is_same_file(one: Path, other: Path) -> bool:
    if is_device(one) or is_device(other):
        return False

    try:
        return one.samefile(other)
    except OSError:
        return os.path.realpath(one) == os.path.realpath(other)


def kind_of_file(path: Path) -> Kind | None:
    """Return what a file is, if it is precious. A device or a pipe is not read."""
    if is_device(path) or not os.path.isfile(path):
        return None

    # A home's database is not opened: closing it would end the locks that SQLite holds in this process.
    real = path.resolve()
    if real.suffix.startswith(".db") and home_around(real.with_suffix(".db")):
        return Kind.DATABASE

    try:
        with path.open("rb") as file:
            return kind_of(file.read(_HEAD_BYTES))
    except OSError:
        return None


def kind_of(content: bytes) -> Kind | None:
    """Return what the content of a file is, if it is precious, even if it is damaged further on."""
    head = content[:_HEAD_BYTES]
    if head.startswith(_ZIP):  # a jar that is built again, whatever it holds
        return None
    return _kind_by_beginning(head) or _kind_of_text(head)


def _kind_by_beginning(head: bytes) -> Kind | None:
    return next((kind for kind, beginning in _BEGINNINGS if re.match(beginning, head, re.DOTALL)), None)


def _kind_of_text(head: bytes) -> Kind | None:
    if any(map(_is_private_key, blocks(head))):
        return Kind.PRIVATE_KEY

    text = ascii_text(head)
    if _LOGIN_LINE.search(text):
        return Kind.LOGIN

    with suppress(ValueError):
        return _kind_by_beginning(base64_bytes(text))  # as the secrets of CI hold a keystore
    return None


def _is_private_key(block: Block) -> bool:
    """Return whether a block is a private key, and not a reference to one in the HSM, which can be written again."""
    if "PRIVATE KEY" not in block.kind:
        return False

    try:
        return _REFERENCE not in block.content
    except ValueError:
        return True
