"""What the probe has measured about findings on the cluster that a twin stands for."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from bridge.store.disk.private_files import replace_file

_FILE = "twin-findings"
"""A line for each finding: its name, and one of the two words below."""

_REFUSED = "refused"
_ALLOWED = "allowed"


def write_probed(home: Path, refused: Mapping[str, bool]) -> None:
    """Keep whether the cluster refuses each finding.

    Raises:
        OSError: if the file cannot be written.
    """
    lines = [f"{name} {_REFUSED if is_refused else _ALLOWED}\n" for name, is_refused in refused.items()]
    replace_file(home / _FILE, "".join(lines).encode())


def read_probed(home: Path) -> dict[str, bool]:
    """Return whether the cluster refuses each finding that the probe has settled.

    Raises:
        OSError: if the file exists, and cannot be read.
    """
    try:
        lines = (home / _FILE).read_text("ascii", "replace").splitlines()
    except FileNotFoundError, NotADirectoryError:
        return {}

    parts = (line.partition(" ") for line in lines)
    return {name: word == _REFUSED for name, _, word in parts if word in (_REFUSED, _ALLOWED)}
