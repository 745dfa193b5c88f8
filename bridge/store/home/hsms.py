"""The folders of a home's HSMs: the first uses the home itself, the others a subfolder each."""

from __future__ import annotations

import secrets
import shutil
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path

from bridge.engine.state.membership import Membership
from bridge.engine.state.storage import Encoded, Masker
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.private_files import draft_folder, sync
from bridge.store.disk.sqlite import DATABASE
from bridge.store.home.creation import write_copy
from bridge.system.files import OWNER_ONLY, make_private_folder, replace
from bridge.system.path_checks import exists

HSMS = "hsms"
_KEEP = "in-checkpoint"  # an empty file in the folder of an HSM


def hsm_folders(home: Path) -> Sequence[Path]:
    """Return the folders of a home's HSMs, the home itself first."""
    with translate_errors(home):
        databases = (home / HSMS).glob(f"[!.]*/{DATABASE}")
        return [home, *sorted(path.parent for path in databases)]


def add_hsm(home: Path, key: bytes, masking: Masker, records: Iterable[Encoded], membership: Membership) -> None:
    """Add an HSM in a folder named after its identifier, completely or not at all; see :func:`write_copy`."""
    with translate_errors(home):
        make_private_folder(home / HSMS, exist_ok=True)
        with draft_folder(home / HSMS / membership.identifier) as draft:
            write_copy(draft, key, secrets.token_bytes(16), masking, records, membership)
            sync(draft)
            replace(draft, home / HSMS / membership.identifier)
            sync(home / HSMS)


def keep_files(folder: Path, keep: bool) -> None:
    """Set whether an HSM's emptied database outlasts its removal, so that a test's checkpoint can bring it back."""
    if keep and folder.parent.name == HSMS:
        (folder / _KEEP).touch(OWNER_ONLY)
    else:
        (folder / _KEEP).unlink(missing_ok=True)


def remove_files(folder: Path) -> None:
    """Delete the folder of a removed HSM, unless it is kept; the first HSM's emptied database stays in the home.

    On Windows, so does the folder of one that any process has open. Its database is empty, and says that it is removed.
    """
    if folder.parent.name == HSMS and not exists(folder / _KEEP):
        with suppress(OSError):
            (folder / DATABASE).unlink(missing_ok=True)
            shutil.rmtree(folder, ignore_errors=True)
