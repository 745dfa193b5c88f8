"""Keep the counts of a cluster whose home is deleted, so that the report still covers it.

The counts of the latest such clusters have a folder each. Those of all earlier ones are added up in one folder.
"""

from __future__ import annotations

import os
from pathlib import Path

from bridge.store.disk.layout import CLUSTERS, SERVICE
from bridge.store.home.stored_counts import add_uses, clear_uses, uses_by_suffix
from bridge.system.files import remove_folder
from bridge.system.path_checks import entries_of, is_dir

KEPT_APART = 16
"""The number of clusters whose counts ``report --cluster-id`` still finds."""

_RETIRED = Path(SERVICE, "retired")
_EARLIER = "earlier"


def retire_uses(cluster_home: Path) -> None:
    """Move the counts out of a named cluster's home, which is about to be deleted.

    Raises:
        OSError: if they cannot be read or moved.
    """
    home = cluster_home.parents[1]
    _move_uses(cluster_home, home / _RETIRED / cluster_home.name)

    oldest_first = sorted(retired_clusters(home).values(), key=lambda folder: folder.stat().st_mtime_ns)
    for folder in oldest_first[:-KEPT_APART]:
        _move_uses(folder, home / _RETIRED / _EARLIER)
        remove_folder(folder)


def retired_clusters(home: Path) -> dict[str, Path]:
    """Return the folders of the counts that are kept apart, by the identifier of their cluster."""
    return {folder.name: folder for folder in _folders(home) if folder.name != _EARLIER}


def retired_folders(home: Path) -> list[Path]:
    """Return the folders with retired counts: those of a home's clusters, or for a cluster's home its own."""
    folders = _folders(home)
    if home.parent.name == CLUSTERS:
        folders.append(home.parents[1] / _RETIRED / home.name)
    return folders


def _folders(home: Path) -> list[Path]:
    return list(filter(is_dir, entries_of(home / _RETIRED)))


def _move_uses(source: Path, target: Path) -> None:
    runs = uses_by_suffix(source)
    if not runs:
        return

    for suffix, counts in runs.items():
        add_uses(target, counts, suffix)
    os.utime(target)

    # If the process is killed before the source is deleted, the next attempt must not count them again.
    clear_uses(source)
