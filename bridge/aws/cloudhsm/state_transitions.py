"""Changes over time: clusters and HSMs become ready, backups are made and expire.

A record in such a state is the note of what is to be done. Each step first does that, and then writes the next state.
One that was killed is repeated.
"""

from __future__ import annotations

import logging

from bridge.aws.cloudhsm.certificates import hsm_certificates, kept, new_key
from bridge.aws.cloudhsm.resource_records import BACKUP, CLUSTER, DAY, HSM, LONGEST_MESSAGE, Resources, state_of
from bridge.aws.records import Place, Record
from bridge.cluster.identifiers import new_identifier
from bridge.engine import HsmError
from bridge.engine.membership import Membership
from bridge.engine.settings import HsmType, Mode
from bridge.store.certificate_files import CERTIFICATE, CUSTOMER_CA, KEY

_log = logging.getLogger(__name__)

_AGAIN = 10.0
"""Seconds until a step that failed is tried again."""


class Progress(Resources):
    """Lets time pass."""

    _begun = False

    def run_due_tasks(self, now: float) -> None:
        """Do what is due."""
        with self._working:
            if not self._begun:
                known = {name for kind in (CLUSTER, BACKUP) for _, name, _ in self.records.scan(kind)}
                self.homes.forget_others(known)
                self._begun = True
            self._adopt(now)
            records, kinds = self.records, (CLUSTER, HSM, BACKUP)
            while any([self._step(kind, *due, now) for kind in kinds for due in records.due(kind, now)]):
                pass
            if self.daemons is not None:
                self.daemons.follow(self.served())

    def _step(self, kind: str, place: Place, _name: str, record: Record, now: float) -> bool:
        """Do what follows from a state: the method with the names of both. Return whether the record has changed."""
        try:
            return not getattr(self, f"_{kind}_{state_of(kind, record).lower()}")(place, record, now)
        except Exception as error:
            # Whatever is wrong with one resource, the others go on.
            reason = error.message if isinstance(error, HsmError) else f"It failed: {type(error).__name__}."
            unforeseen = not isinstance(error, HsmError)
            _log.error("a change of a %s failed", kind, extra={"reason": reason}, exc_info=unforeseen)
            message = {} if kind == BACKUP else {"StateMessage": reason[:LONGEST_MESSAGE]}
            self.change(kind, place, record, _due=now + _AGAIN, **message)
            return False

    def _adopt(self, now: float) -> None:
        """Make records of clusters that AWS's interfaces did not make."""
        for identifier in self.homes.all() - {name for _, name, _ in self.records.scan(CLUSTER)}:
            try:
                devices = self.homes.devices(identifier)
            except HsmError as error:
                _log.error("a cluster cannot be read", extra={"cluster": identifier, "reason": error.message})
                continue
            if not devices:
                continue
            settings = devices[0].settings
            self.add_cluster(
                self.home_place,
                identifier,
                now,
                self.subnets.usual(self.home_place),
                HsmType=settings.hsm_type.value,
                Mode=settings.mode.name,
                State="ACTIVE" if devices[0].activated else "INITIALIZED",
                _due=now,
            )

    def _cluster_create_in_progress(self, place: Place, cluster: Record, now: float) -> None:
        restored = "SourceBackupId" in cluster
        due = now + DAY if restored else None
        self.change(CLUSTER, place, cluster, State="ACTIVE" if restored else "UNINITIALIZED", _due=due)

    def _cluster_initialize_in_progress(self, place: Place, cluster: Record, now: float) -> None:
        certificate, anchor = cluster["_signed"]
        files = {CERTIFICATE: certificate.encode(), CUSTOMER_CA: anchor.encode()}
        self.homes.identify(cluster["ClusterId"], files)
        shown = {"ClusterCertificate": certificate}
        done = {"State": "INITIALIZED", "StateMessage": None, "Certificates": shown, "_signed": None, "_due": now}
        self.change(CLUSTER, place, cluster, **done)

    def _cluster_initialized(self, place: Place, cluster: Record, now: float) -> bool:
        """Wait until somebody has activated a cluster."""
        devices = self.homes.devices(cluster["ClusterId"])
        if not devices or not devices[0].activated:
            return True
        if "_activated" in cluster:
            self.change(CLUSTER, place, cluster, State="ACTIVE", _activated=None, _due=now)
        else:
            self.change(CLUSTER, place, cluster, _activated=True, _due=now + self.delays.activate)
        return False

    def _cluster_active(self, place: Place, cluster: Record, now: float) -> None:
        self.back_up(place, cluster, now)
        self.change(CLUSTER, place, cluster, StateMessage=None, _due=now + DAY)

    def _cluster_modify_in_progress(self, place: Place, cluster: Record, now: float) -> None:
        """Change the type of the HSMs after the time that it takes, in which they are in limited-write mode."""
        identifier = cluster["ClusterId"]
        devices = self.homes.devices(identifier)
        if "_limited" not in cluster:
            if devices:
                self.homes.limit_writes(identifier)
                self.back_up(place, cluster | {"HsmType": cluster["_before"]}, now)
            self.change(CLUSTER, place, cluster, _limited=True, _due=now + self.delays.modify_hsm * len(devices))
            return
        if devices:
            self.homes.change_type(identifier, HsmType(cluster["HsmType"]))
        for hsm in self.hsms(place, cluster):
            self.change(HSM, place, hsm, HsmType=cluster["HsmType"])
        self.change(CLUSTER, place, cluster, State="ACTIVE", StateMessage=None, _limited=None, _due=now + DAY)

    _cluster_rollback_in_progress = _cluster_modify_in_progress

    def _cluster_pending_rollback(self, place: Place, cluster: Record, _now: float) -> None:
        """Begin a rollback that was ordered during the migration, which has now ended."""
        due = cluster["_due"] + self.delays.modify_hsm * len(self.hsms(place, cluster))
        self.change(CLUSTER, place, cluster, State="ROLLBACK_IN_PROGRESS", _due=due)

    def _cluster_delete_in_progress(self, place: Place, cluster: Record, now: float) -> None:
        self.homes.forget_backup(cluster["ClusterId"])
        self.change(CLUSTER, place, cluster, State="DELETED", StateMessage=None, _due=now + DAY)

    def _cluster_deleted(self, place: Place, cluster: Record, _now: float) -> None:
        self.records.delete(CLUSTER, place, cluster["ClusterId"])

    def _hsm_create_in_progress(self, place: Place, hsm: Record, now: float) -> None:
        """Make an HSM: the first one, one with what the cluster last had, or a copy of another."""
        identifier = hsm["ClusterId"]
        cluster = self.found(CLUSTER, place, identifier)
        membership = Membership(identifier=hsm["HsmId"], address=hsm["_address"])
        hsm_type = HsmType(cluster["HsmType"])
        devices = self.homes.devices(identifier)
        if cluster["State"] == "UNINITIALIZED":
            mode = Mode[cluster["Mode"]]
            self.homes.create(identifier, hsm_type, mode, membership, new_key)
            certificates = hsm_certificates(self.homes.roots, self.homes.identity(identifier, KEY), mode)
            self.homes.identify(identifier, kept(self.homes.roots, certificates))
            self.change(CLUSTER, place, cluster, Certificates=certificates)
        elif not devices:
            self.homes.restore(identifier, self.last_backup(place, cluster) or identifier, hsm_type, membership)
        elif hsm["HsmId"] not in {device.membership.identifier for device in devices}:
            self.back_up(place, cluster, now)
            self.homes.add(identifier, membership)
        self.change(HSM, place, hsm, **hsm["_shown"], _shown=None, State="ACTIVE", StateMessage=None, _due=None)

    def _hsm_delete_in_progress(self, place: Place, hsm: Record, now: float) -> None:
        identifier, name = hsm["ClusterId"], hsm["HsmId"]
        cluster = self.found(CLUSTER, place, identifier)
        there = {device.membership.identifier: device for device in self.homes.devices(identifier)}
        if there.keys() == {name}:
            if cluster["State"] == "UNINITIALIZED":
                self.change(CLUSTER, place, cluster, Certificates={})
            else:
                # The next HSM of the cluster begins with it, whatever becomes of the backup.
                self.homes.copy_backup(self.back_up(place, cluster, now), identifier)
        if name in there:
            self.homes.keep_log(place, identifier, there[name])
            self.homes.remove(identifier, name)
        # Not before, as an HSM with the only copy of a key stays, and this is tried again and again.
        self.back_up(place, cluster, now)
        self.records.delete(HSM, place, name)

    def back_up(self, place: Place, cluster: Record, now: float) -> str:
        """Make a backup of a cluster that has HSMs; return its identifier."""
        identifier = new_identifier("backup")
        if not self.homes.devices(cluster["ClusterId"]):
            return identifier
        self.homes.back_up(cluster["ClusterId"], identifier)
        self.add_backup(place, identifier, cluster, now, ClusterId=cluster["ClusterId"], CreateTimestamp=now)
        return identifier

    def _backup_create_in_progress(self, place: Place, backup: Record, _now: float) -> None:
        self.change(BACKUP, place, backup, BackupState="READY", _due=self.expiry(place, backup))

    def _backup_ready(self, place: Place, backup: Record, now: float) -> None:
        """Delete a backup that its cluster keeps no longer, unless it is the last one."""
        newer = (
            each["ClusterId"] == backup["ClusterId"] and each["CreateTimestamp"] > backup["CreateTimestamp"]
            for each in self.records.all(BACKUP, place).values()
            if "ClusterId" in each and each["BackupState"] == "READY"
        )
        if any(newer):
            self._backup_pending_deletion(place, backup, now)
        else:
            self.change(BACKUP, place, backup, _due=now + DAY)

    def _backup_pending_deletion(self, place: Place, backup: Record, now: float) -> None:
        self.homes.forget_backup(backup["BackupId"])
        self.change(BACKUP, place, backup, BackupState="DELETED", _due=now + DAY)

    def _backup_deleted(self, place: Place, backup: Record, _now: float) -> None:
        self.records.delete(BACKUP, place, backup["BackupId"])
