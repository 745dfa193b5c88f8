"""Backups of a cluster that works meanwhile, and clones that are made of them (user guide, "backups")."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from bridge.cluster.clones import free_address
from bridge.cluster.cluster import Cluster
from bridge.cluster.identifiers import new_identifier
from bridge.cluster.key_sync import synchronise
from bridge.cluster.members import next_number
from bridge.engine.membership import Membership
from bridge.store.backup import Backup, Progress, with_progress
from bridge.store.certificate_files import IDENTITY
from bridge.store.creating import restore_home
from bridge.store.errors import translate_errors
from bridge.store.home import CERTIFICATES


def take(cluster: Cluster) -> Backup:
    """Return what one HSM of the cluster has, all as of one moment: the one with the most keys.

    Raises ``DEVICE_ERROR`` if a key was tampered with, and as :meth:`Cluster.first`.
    """
    with cluster.exclusive_access():
        synchronise(cluster.reachable_hsms())
        cluster.first()
        hsm = max(cluster.running, key=lambda hsm: len(hsm.versions()))
        made = datetime.fromtimestamp(hsm.now_ms() // 1000, UTC)
        return Backup(
            made.strftime("%Y-%m-%dT%H:%M:%SZ"),
            hsm.masker,
            hsm.encoded(),
            Membership(next_number(cluster), clustered=hsm.membership.clustered),
            _certificates(cluster.home),
        )


def restore(
    backup: Backup,
    home: Path,
    passphrase: str | None,
    progress: Progress,
    *,
    identifier: str = "",
    address: str = "",
) -> None:
    """Make a clone: a new home whose HSM has what the backup has.

    The folder must not exist, or be empty. Without a passphrase the master key is kept in a file of mode 0600. Without
    an identifier the HSM gets a new one, without an address one that tells it from other clones here. Raises as
    :func:`bridge.store.create_home`.
    """
    known = backup.membership
    address = address or free_address(home, backup.masking.lineage, known.number)
    restore_home(
        home,
        masking=backup.masking,
        records=with_progress(backup.records, "Restoring", progress),
        membership=replace(known, identifier=identifier or new_identifier(), address=address),
        files=backup.files,
        passphrase=passphrase,
    )


def _certificates(home: Path) -> dict[str, bytes]:
    """Return the files with which clients and the daemon know each other."""
    with translate_errors(home):
        folders = [home / name for name in (CERTIFICATES, IDENTITY) if (home / name).is_dir()]
        # What begins with a dot is being written just now.
        paths = sorted(path for folder in folders for path in (folder, *folder.rglob("[!.]*")))
        return {
            f"{path.relative_to(home).as_posix()}{'/' * path.is_dir()}": b"" if path.is_dir() else path.read_bytes()
            for path in paths
        }
