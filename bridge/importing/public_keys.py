"""Read a file that has only a public key."""

from __future__ import annotations

from pathlib import Path

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.engine import Attribute
from bridge.importing.entries import Source, SourceKey
from bridge.importing.reading import unreadable
from bridge.pem import blocks, public_key
from bridge.text import MAX_FILE_BYTES, file_bytes


def read_public_key(path: Path) -> Source | None:
    """Return the public key of a file, with the file's name as its alias; None if the file is something else.

    Raises:
        HsmError: ``DATA_INVALID`` for PEM with several public keys, or a damaged one.
    """
    try:
        data = file_bytes(path, MAX_FILE_BYTES)
    except OSError:
        return None

    kinds = [block.kind for block in blocks(data)]
    if not all(kind.endswith("PUBLIC KEY") for kind in kinds):
        return None

    try:
        der = public_key(data).public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    except (ValueError, UnsupportedAlgorithm) as error:
        if kinds:
            raise unreadable(path, str(error)) from None
        return None
    return Source([SourceKey(path.stem, Attribute.PUBLIC_KEY_INFO, der)], {})
