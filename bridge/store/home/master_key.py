"""The master key: in a file of mode 0600, in clear or sealed under a passphrase."""

from __future__ import annotations

import json
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.store.disk.errors import tampering_error
from bridge.store.disk.private_files import require_private, write_new
from bridge.store.formats.passphrase import KEY_BYTES, from_base64, seal_key, to_base64, unseal_key
from bridge.text import file_bytes, json_value

_FORMAT = "hsmbridge master key 1"


def write(path: Path, key: bytes, home_id: bytes, passphrase: str | None) -> None:
    """Create the file of a master key; without a passphrase, only its mode protects it.

    Raises:
        HsmError: ``PIN_INVALID`` if the passphrase is empty or not valid UTF-8.
        OSError: if the file exists, or cannot be written.
    """
    content: dict[str, object] = {"format": _FORMAT, "home": home_id.hex()}
    if passphrase is None:
        content["key"] = to_base64(key)
    else:
        content |= seal_key(key, passphrase, _FORMAT)

    write_new(path, json.dumps(content, indent=1).encode() + b"\n")


def needs_passphrase(path: Path) -> bool:
    """Return whether the master key is sealed under a passphrase.

    Raises:
        HsmError: ``DEVICE_ERROR`` for a damaged file.
        OSError: for an unreadable one.
    """
    return "sealed" in _load(path)


def home_of(path: Path) -> str:
    """Return the identifier of the home that a master key belongs to, in hexadecimal.

    Raises:
        HsmError: ``DEVICE_ERROR`` for a damaged file.
        OSError: for an unreadable one.
    """
    return str(_load(path).get("home"))


def read(path: Path, passphrase: str | None) -> bytes:
    """Read a master key.

    Raises:
        HsmError: ``PIN_INCORRECT`` for a missing or wrong passphrase; ``DEVICE_ERROR`` for a damaged file; and as
            :func:`require_private`.
        OSError: for an unreadable file.
    """
    require_private(path)
    content = _load(path)

    try:
        if "sealed" in content:
            key = _unseal(path, content, passphrase)
        else:
            key = from_base64(content["key"])
    except KeyError, TypeError, ValueError:
        raise tampering_error(path.parent, f"{path.name} is not a master key") from None

    if len(key) != KEY_BYTES:
        raise tampering_error(path.parent, f"{path.name} does not hold a key of {KEY_BYTES} bytes")
    return key


def _load(path: Path) -> dict[str, object]:
    try:
        content = json_value(file_bytes(path))
    except ValueError:
        content = None
    if not isinstance(content, dict) or content.get("format") != _FORMAT:
        raise tampering_error(path.parent, f"{path.name} is not a master key")
    return content


def _unseal(path: Path, content: dict[str, object], passphrase: str | None) -> bytes:
    home = path.parent
    if passphrase is None:
        raise HsmError(
            ReturnCode.PIN_INCORRECT,
            f"The home {home} is protected by a passphrase: set HSMBRIDGE_PASSPHRASE, or run in a terminal.",
        )

    key = unseal_key(content, passphrase, _FORMAT)
    if key is None:
        raise HsmError(
            ReturnCode.PIN_INCORRECT, f"Wrong passphrase for the home {home}, or its {path.name} was changed."
        )
    return key
