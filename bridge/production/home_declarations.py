"""The findings that a home's hsmbridge.properties accepts, expects or rejects, for as long as the home exists."""

from __future__ import annotations

import json
from pathlib import Path

from bridge.production.declarations import Declarations
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.private_files import make_folder, replace_file
from bridge.store.home.accepted_findings import set_accepted

DECLARED = Path("uses", "declared")


def declare(folder: Path, declarations: Declarations) -> None:
    """Replace the declarations of a home or of AWS's API, for its strict mode and its report.

    Raises:
        HsmError: if the folder cannot be written.
    """
    reasons = (declarations.accepted, declarations.expected, declarations.rejected)
    with translate_errors(folder):
        if declarations != declared_in(folder):
            make_folder(folder / DECLARED.parent)
            replace_file(folder / DECLARED, json.dumps(list(map(dict, reasons))).encode())
        # Also if nothing has changed: a killed process may have written only the first file.
        set_accepted(folder, declarations.accepted)


def declared_in(folder: Path) -> Declarations:
    """Return the declarations of a folder with counts.

    Raises:
        HsmError: if the disk fails.
    """
    with translate_errors(folder):
        try:
            return Declarations.of_file(*json.loads((folder / DECLARED).read_bytes()))
        except FileNotFoundError, NotADirectoryError:
            return Declarations()
