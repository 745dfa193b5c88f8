"""The master key: in a file of mode 0600, in clear or sealed under a passphrase."""

from __future__ import annotations

import json
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.store.errors import tampering_error
from bridge.store.files import require_private, write_new
from bridge.store.passphrase import KEY_BYTES, as_bytes, as_text, seal_key, unseal_key
from bridge.text import json_value

_FORMAT = "hsmbridge master key 1"


def write(path: Path, key: bytes, home_id: bytes, passphrase: str | None) -> None:
    """Write the new file of a home's master key, of 32 bytes.

    Without a passphrase the key is kept in clear, protected by the file's mode only. Raises ``PIN_INVALID`` if the
    passphrase is empty or no text, and OSError if the file cannot be written.
    """
    kept = {"key": as_text(key)} if passphrase is None else seal_key(key, passphrase, _FORMAT)
    write_new(path, json.dumps({"format": _FORMAT, "home": home_id.hex(), **kept}, indent=1).encode() + b"\n")


def needs_passphrase(path: Path) -> bool:
    """Tell whether the master key is sealed under a passphrase; raises as :func:`read`."""
    return "sealed" in _load(path)


def home_of(path: Path) -> str:
    """Return the identifier of the home that a master key belongs to, in hexadecimal; raises as :func:`read`."""
    return str(_load(path).get("home"))


def read(path: Path, passphrase: str | None) -> bytes:
    """Read a master key, of 32 bytes; the passphrase is needed if it is sealed under one.

    Raises ``PIN_INCORRECT`` if the passphrase is missing or wrong, ``TOKEN_NOT_PRESENT`` as :func:`require_private`,
    ``DEVICE_ERROR`` for a file of another kind, and OSError if it cannot be read.
    """
    require_private(path)
    content = _load(path)
    try:
        key = _unseal(path, content, passphrase) if "sealed" in content else as_bytes(content["key"])
    except (KeyError, TypeError, ValueError):
        raise tampering_error(path.parent, f"{path.name} is not a master key") from None
    if len(key) != KEY_BYTES:
        raise tampering_error(path.parent, f"{path.name} does not hold a key of {KEY_BYTES} bytes")
    return key


def _load(path: Path) -> dict[str, object]:
    try:
        content = json_value(path.read_bytes())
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
