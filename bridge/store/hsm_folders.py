"""The HSMs of a home: the first in the home's own folder, each other in a folder of its own below it."""

from __future__ import annotations

import secrets
import shutil
from collections.abc import Iterable, Sequence
from pathlib import Path

from bridge.engine.membership import Membership
from bridge.engine.storage import Encoded, Masker
from bridge.store.creating import write_copy
from bridge.store.errors import translate_errors
from bridge.store.files import draft_folder, sync
from bridge.store.sqlite import DATABASE

HSMS = "hsms"


def hsm_folders(home: Path) -> Sequence[Path]:
    """Return the folders of a home's HSMs, the home itself first."""
    with translate_errors(home):
        others = home / HSMS
        return [home, *sorted(path.parent for path in others.glob(f"[!.]*/{DATABASE}"))]


def add_hsm(home: Path, key: bytes, masking: Masker, records: Iterable[Encoded], membership: Membership) -> None:
    """Add an HSM with users, settings and keys to a home, or none if that fails.

    ``key`` is the home's master key, and ``masking`` the cluster's. The HSM's folder has its identifier as name.
    """
    with translate_errors(home):
        (home / HSMS).mkdir(mode=0o700, exist_ok=True)
        with draft_folder(home / HSMS / membership.identifier) as draft:
            write_copy(draft, key, secrets.token_bytes(16), masking, records, membership)
            sync(draft)
            draft.replace(home / HSMS / membership.identifier)
            sync(home / HSMS)


def remove_files(folder: Path) -> None:
    """Remove the files of an HSM that its cluster goes on without; the home's own folder keeps them, empty."""
    if folder.parent.name == HSMS:
        shutil.rmtree(folder, ignore_errors=True)
