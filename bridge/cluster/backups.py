"""Back up a running cluster, and restore a backup as a clone (user guide, "backups")."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from bridge.cluster.clone_lookup import free_address
from bridge.cluster.cluster import Cluster
from bridge.cluster.hsm_lifecycle import next_number
from bridge.cluster.identifiers import new_identifier
from bridge.cluster.key_sync import synchronise
from bridge.engine.state.membership import Membership
from bridge.store.backup import Backup, Progress, with_progress
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import CERTIFICATES, IDENTITY
from bridge.store.home.creation import restore_home
from bridge.system.path_checks import is_dir


def take(cluster: Cluster) -> Backup:
    """Take a snapshot of the HSM with the most keys.

    Raises:
        HsmError: ``DEVICE_ERROR`` if a key was tampered with; ``DEVICE_REMOVED`` if no HSM is reachable.
    """
    with cluster.exclusive_access():
        synchronise(cluster.reachable_hsms())
        cluster.first()  # raises if there is none

        hsm = max(cluster.running, key=lambda hsm: len(hsm.versions()))
        created = datetime.fromtimestamp(hsm.now_ms() // 1000, UTC)
        return Backup(
            created.strftime("%Y-%m-%dT%H:%M:%SZ"),
            hsm.masker,
            hsm.encoded_records(),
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
    """Create a home from a backup; see :func:`bridge.store.create_home` for folder, passphrase and errors.

    By default the HSM gets a new identifier, and an address that no other clone on this machine has.
    """
    if not address:
        address = free_address(home, backup.masking.lineage, backup.membership.number)
    membership = replace(backup.membership, identifier=identifier or new_identifier(), address=address)

    restore_home(
        home,
        masking=backup.masking,
        records=with_progress(backup.records, "Restoring", progress),
        membership=membership,
        files=backup.files,
        passphrase=passphrase,
    )


def _certificates(home: Path) -> dict[str, bytes]:
    """Return the certificates of the daemon, its clients and the cluster."""
    with translate_errors(home):
        paths = []
        for folder in (home / CERTIFICATES, home / IDENTITY):
            if is_dir(folder):
                paths.append(folder)
                # Files that begin with a dot are still being written.
                paths.extend(folder.rglob("[!.]*"))

        files = {}
        for path in sorted(paths):
            name = path.relative_to(home).as_posix()
            if is_dir(path):
                files[f"{name}/"] = b""
            else:
                files[name] = path.read_bytes()
        return files
