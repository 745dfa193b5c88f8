"""The files behind the records: a home for each cluster, a sealed file for each backup, and logs of deleted HSMs."""

from __future__ import annotations

import math
import secrets
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import replace
from pathlib import Path

from bridge.aws.cloudhsm.model import ClusterCertificates
from bridge.aws.core.records import Place
from bridge.cluster import Cluster, backups, hsm_lifecycle
from bridge.cluster.identifiers import cluster_identifier, devices
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.cluster.token_serial import token_serial
from bridge.engine import HsmError, ReturnCode
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.state.membership import Membership, Power
from bridge.production.collection import record_twin
from bridge.store import Passphrase, create_unactivated_home, passphrase_from_environment
from bridge.store.backup import Backup, seal, unseal
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import (
    CERTIFICATE,
    CLUSTERS,
    IDENTITY,
    KEY,
    MASTER_KEY,
    SERVICE,
    TOKEN_SERIAL,
    home_strictness,
    initialized_homes,
    strictness_files,
)
from bridge.store.disk.private_files import draft_of, make_folder, replace_file, sync
from bridge.store.disk.sqlite import DATABASE
from bridge.store.formats.passphrase import KEY_BYTES
from bridge.store.formats.records import SETTINGS_NAME, encode
from bridge.store.home import master_key
from bridge.store.home.audit_reader import copy_audit
from bridge.store.home.opening import read_master_key
from bridge.store.home.retired_uses import retire_uses
from bridge.store.home.summary import Device
from bridge.system.files import remove_folder
from bridge.system.files import replace as rename
from bridge.system.path_checks import exists


class Homes:
    """The files of all clusters in the default ``home``. After a kill, calling a method again finishes its work.

    Methods raise HsmError if the disk fails, or a cluster cannot be opened.

    Attributes:
        before_drop: functions that close a home which is about to be deleted; Windows cannot delete open files.
    """

    def __init__(self, home: Path, passphrase: Passphrase = passphrase_from_environment) -> None:
        self.home = home
        self._backups = home / SERVICE / "backups"
        self.roots = home / SERVICE / "roots"
        self._logs = home / SERVICE / "logs"
        self.passphrase = passphrase
        self.before_drop: list[Callable[[Path], None]] = []

    def folder(self, cluster: str) -> Path:
        """Return the home of a cluster, which need not exist."""
        folder = self.home / CLUSTERS / cluster
        if not exists(folder) and cluster == cluster_identifier(self.home):
            return self.home
        return folder

    def changes(self) -> InterProcessLock:
        """Return the lock that keeps the server's changes of state apart from a reset by another process."""
        folder = self.home / SERVICE / "changes"
        with translate_errors(folder):
            make_folder(folder)
        return InterProcessLock(folder)

    def all(self) -> set[str]:
        """Return the IDs of the clusters that have a home."""
        found = {path.parent.name for path in self.home.glob(f"{CLUSTERS}/cluster-*/{DATABASE}")}
        own = cluster_identifier(self.home)
        if own is not None:
            found.add(own)
        return found

    def initialized_homes(self) -> list[Path]:
        """Return the homes of the initialized clusters, which have a certificate."""
        return initialized_homes(self.home)

    def devices(self, cluster: str) -> Sequence[Device]:
        """Return the HSMs of a cluster; none if it has no home."""
        folder = self.folder(cluster)
        if exists(folder / DATABASE):
            return devices(folder)
        return ()

    def open(self, cluster: str) -> Cluster:
        """Open a cluster. The caller must close it."""
        return Cluster(self.folder(cluster), self.passphrase)

    def create(self, cluster: str, hsm_type: HsmType, mode: Mode, hsm: Membership, key: Callable[[], bytes]) -> None:
        """Create a cluster's home with an unactivated first HSM, unless it has one.

        Args:
            key: generates the cluster's private key, in PEM.
        """
        if not self.devices(cluster):
            create_unactivated_home(
                self.folder(cluster),
                passphrase=self.passphrase(),
                mode=mode,
                hsm_type=hsm_type,
                membership=hsm,
                files={f"{IDENTITY}/": b"", f"{IDENTITY}/{KEY}": key(), **self._strictness_files()},
            )

    def _strictness_files(self) -> dict[str, bytes]:
        """Return the files that make a new cluster as strict as the API."""
        return strictness_files(home_strictness(self.home / SERVICE))

    def identity(self, cluster: str, name: str) -> bytes:
        """Read a file of a cluster's identity."""
        folder = self.folder(cluster)
        with translate_errors(folder):
            return (folder / IDENTITY / name).read_bytes()

    def write_identity(self, cluster: str, files: Mapping[str, bytes]) -> None:
        """Write files of a cluster's identity."""
        folder = self.folder(cluster)
        with translate_errors(folder):
            for name, content in files.items():
                replace_file(folder / IDENTITY / name, content)

    def add(self, cluster: str, hsm: Membership) -> None:
        """Add an HSM to a cluster that has one."""
        if hsm.identifier not in {each.membership.identifier for each in self.devices(cluster)}:
            with closing(self.open(cluster)) as opened:
                hsm_lifecycle.add(opened, hsm.address, hsm.identifier)

    def remove(self, cluster: str, hsm: str) -> None:
        """Remove an HSM. Removing the last one deletes the home."""
        memberships = {each.membership.identifier: each.membership for each in self.devices(cluster)}
        if memberships.keys() == {hsm}:
            self.drop(cluster)
        elif hsm in memberships:
            with closing(self.open(cluster)) as opened:
                if memberships[hsm].power is Power.OFF:
                    # It may have the only copy of a key.
                    hsm_lifecycle.start(opened, hsm)
                hsm_lifecycle.remove(opened, hsm)

    def drop(self, cluster: str) -> None:
        """Delete a cluster's home atomically; the report keeps its uses.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` for the cluster of the default home itself; ``FUNCTION_FAILED`` if the
                system refuses, as Windows does while a program has the cluster open.
        """
        folder = self.folder(cluster)
        if folder == self.home:
            raise HsmError(ReturnCode.ACTION_PROHIBITED, f"{folder} holds other clusters too: remove it yourself.")

        with translate_errors(folder):
            if exists(folder):
                for close in self.before_drop:
                    close(folder)

                record_twin(folder)
                retire_uses(folder)

                draft = _move_aside(folder)
                sync(folder.parent)
                remove_folder(draft)

    def limit_writes(self, cluster: str) -> None:
        """Freeze a cluster's users, policies and token keys until its type has changed."""
        with closing(self.open(cluster)) as opened, opened.lock:
            hsm_lifecycle.update_membership(hsm_lifecycle.existing_hsms(opened), limited_write=True)

    def change_type(self, cluster: str, hsm_type: HsmType) -> None:
        """Change the type of a cluster's HSMs."""
        with closing(self.open(cluster)) as opened, opened.lock:
            for hsm in opened.all():
                with hsm.transaction(local=True) as transaction:
                    transaction.put(replace(hsm.settings, hsm_type=hsm_type))
            hsm_lifecycle.update_membership(hsm_lifecycle.existing_hsms(opened), limited_write=False)

    def back_up(self, cluster: str, name: str) -> None:
        """Write a backup of a cluster."""
        with closing(self.open(cluster)) as opened:
            contents = backups.take(opened)

        with translate_errors(self._backups):
            secret = self.secret(self._backups).hex()
            replace_file(self._backups / name, seal(contents, secret, _ignore_progress, random=True))

    def token_serial(self, cluster: str) -> bytes:
        """Return the serial number of a cluster's PKCS#11 token."""
        with closing(self.open(cluster)) as opened:
            return token_serial(opened)

    def restore(self, cluster: str, name: str, hsm_type: HsmType, hsm: Membership, serial: bytes = b"") -> None:
        """Create a cluster's home with one HSM from a backup; ``serial`` is its token's, if it has had an HSM."""
        if self.devices(cluster):
            return

        found = self.read_backup(name)
        settings = encode(replace(found.settings, hsm_type=hsm_type))
        records = list(found.records)
        for index, record in enumerate(records):
            if record[0] == SETTINGS_NAME:
                records[index] = settings

        files = {**found.files, **self._strictness_files()}
        if serial:
            files[TOKEN_SERIAL] = serial

        backups.restore(
            replace(found, records=records, files=files),
            self.folder(cluster),
            self.passphrase(),
            _ignore_progress,
            identifier=hsm.identifier,
            address=hsm.address,
        )

    def read_backup(self, name: str) -> Backup:
        """Return the content of a backup."""
        file = self._backups / name
        with translate_errors(self._backups):
            return unseal(file, file.read_bytes(), self.secret(self._backups).hex())

    def certificates(self, name: str) -> ClusterCertificates:
        """Return the ``Certificates`` member of a cluster that is restored from a backup."""
        found = self.read_backup(name).files.get(f"{IDENTITY}/{CERTIFICATE}")
        if not found:
            return {}
        return {"ClusterCertificate": found.decode()}

    def has_backup(self, name: str) -> bool:
        """Return whether a backup's file exists."""
        return exists(self._backups / name)

    def copy_backup(self, name: str, copy: str) -> None:
        """Copy a backup."""
        with translate_errors(self._backups):
            replace_file(self._backups / copy, (self._backups / name).read_bytes())

    def delete_backup(self, name: str) -> None:
        """Delete a backup."""
        with translate_errors(self._backups):
            (self._backups / name).unlink(missing_ok=True)

    def delete_orphaned_backups(self, known: Collection[str]) -> None:
        """Delete backup files that a killed process left: those without a record that are newer than all others.

        Older unknown files belong to lost records, and may hold the only copies of keys.
        """
        with suppress(FileNotFoundError):
            times = {path: path.stat().st_mtime_ns for path in self._backups.iterdir() if path.name != MASTER_KEY}
            newest = max((time for path, time in times.items() if path.name in known), default=math.inf)
            for path, time in times.items():
                if path.name not in known and time > newest:
                    path.unlink()

    def secret(self, folder: Path) -> bytes:
        """Return a folder's 32-byte secret, stored like a master key. The first call creates it."""
        with translate_errors(folder):
            if not exists(folder / MASTER_KEY):
                make_folder(folder)
                with InterProcessLock(folder):
                    if not exists(folder / MASTER_KEY):
                        self._create_secret(folder)
            return read_master_key(folder, self.passphrase)

    def _create_secret(self, folder: Path) -> None:
        """Let the file appear in one step: an empty one, of a killed process, would block the folder for ever."""
        draft = folder / f".{MASTER_KEY}.new"
        draft.unlink(missing_ok=True)
        master_key.write(draft, secrets.token_bytes(KEY_BYTES), secrets.token_bytes(16), self.passphrase())
        draft.replace(folder / MASTER_KEY)
        sync(folder)

    def save_log(self, place: Place, cluster: str, hsm: Device) -> None:
        """Save the audit log of an HSM that is about to be deleted."""
        copy_audit(hsm.folder, self._logs.joinpath(*place, cluster, hsm.membership.identifier))

    def clusters_with_logs(self, place: Place) -> set[str]:
        """Return the IDs of the clusters with saved logs."""
        return {path.parents[1].name for path in self._logs.joinpath(*place).glob(f"*/*/{DATABASE}")}

    def logs(self, place: Place, cluster: str) -> Mapping[str, Path]:
        """Return the folders of a cluster's saved logs by HSM ID."""
        if cluster not in self.clusters_with_logs(place):
            return {}  # the name comes from a caller, and could be any path

        found = self._logs.joinpath(*place, cluster).glob(f"*/{DATABASE}")
        return {path.parent.name: path.parent for path in found}


def _move_aside(home: Path) -> Path:
    """Give a cluster's home a temporary name, and return it."""
    draft = draft_of(home)
    try:
        rename(home, draft)
    except PermissionError:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            "The system refuses to delete the cluster's home. On Windows, end the programs and daemons that use this "
            f"cluster. Otherwise check the owner and the rights of {home.parent}.",
        ) from None
    return draft


def _ignore_progress(*_: object) -> None:
    """Ignore progress reports."""
