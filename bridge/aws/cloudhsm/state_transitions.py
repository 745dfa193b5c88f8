"""State changes over time: clusters and HSMs become ready, and clusters are backed up.

A record's state names the work that is left. Each step does the work first and then stores the next state, so a step
that was killed is simply repeated.
"""

from __future__ import annotations

import logging

from bridge.aws.cloudhsm.backup_retention import (
    DEFAULT_RETENTION,
    BackupRetention,
)
from bridge.aws.cloudhsm.certificates import certificate_files, hsm_certificates, new_key
from bridge.aws.cloudhsm.delays import DAY
from bridge.aws.cloudhsm.quotas import MAX_STATE_MESSAGE_LENGTH
from bridge.aws.cloudhsm.resource_records import BACKUP, CLUSTER, HSM, state_of
from bridge.aws.core.records import Place, Record
from bridge.cluster.identifiers import new_identifier
from bridge.engine import HsmError
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.state.membership import Membership
from bridge.store.disk.layout import CERTIFICATE, CUSTOMER_CA, KEY

_log = logging.getLogger(__name__)

_RETRY_SECONDS = 10.0


class StateTransitions(BackupRetention):
    """Moves resources to their next state."""

    _started = False

    def run_due_tasks(self, now: float) -> None:
        with self._working:
            if not self._started:
                known = {name for kind in (CLUSTER, BACKUP) for _, name, _ in self.records.scan(kind)}
                self.homes.delete_orphaned_backups(known)
                self._started = True
            self._adopt_clusters(now)
            records = self.records
            kinds = (CLUSTER, HSM, BACKUP)
            while any([self._step(kind, *due, now) for kind in kinds for due in records.due(kind, now)]):
                pass
            if self.daemons is not None:
                self.daemons.serve(self.served_homes())

    def _step(self, kind: str, place: Place, name: str, record: Record, now: float) -> bool:
        """Run the method ``_<kind>_<state>`` of a record. Return whether the record has changed."""
        try:
            with self.homes.changes():
                self.records.refresh()
                current = self.records.get(kind, place, name)
                if current is None or state_of(kind, current) != state_of(kind, record):
                    return True  # a reset came first
                return not getattr(self, f"_{kind}_{state_of(kind, record).lower()}")(place, record, now)
        except Exception as error:
            # One broken resource must not stop the others.
            reason = error.message if isinstance(error, HsmError) else f"It failed: {type(error).__name__}."
            unexpected = not isinstance(error, HsmError)
            _log.error("a change of a %s failed", kind, extra={"reason": reason}, exc_info=unexpected)
            message = {} if kind == BACKUP else {"StateMessage": reason[:MAX_STATE_MESSAGE_LENGTH]}
            self.update(kind, place, record, _due=now + _RETRY_SECONDS, **message)
            return False

    def _adopt_clusters(self, now: float) -> None:
        """Create records for clusters that were not created through AWS's API."""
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
                self.subnets.default_subnets(self.home_place),
                DEFAULT_RETENTION,
                HsmType=settings.hsm_type.value,
                Mode=settings.mode.name,
                State="ACTIVE" if devices[0].activated else "INITIALIZED",
                _due=now,
            )

    def _cluster_create_in_progress(self, place: Place, cluster: Record, now: float) -> None:
        restored = "SourceBackupId" in cluster
        due = now + DAY if restored else None
        self.update(CLUSTER, place, cluster, State="ACTIVE" if restored else "UNINITIALIZED", _due=due)

    def _cluster_initialize_in_progress(self, place: Place, cluster: Record, now: float) -> None:
        certificate, anchor = cluster["_signed"]
        files = {CERTIFICATE: certificate.encode(), CUSTOMER_CA: anchor.encode()}
        self.homes.write_identity(cluster["ClusterId"], files)
        certificates = {"ClusterCertificate": certificate}
        done = {
            "State": "INITIALIZED",
            "StateMessage": None,
            "Certificates": certificates,
            "_signed": None,
            "_due": now,
        }
        self.update(CLUSTER, place, cluster, **done)

    def _cluster_initialized(self, place: Place, cluster: Record, now: float) -> bool:
        """Wait for the activation; return True while waiting."""
        devices = self.homes.devices(cluster["ClusterId"])
        if not devices or not devices[0].activated:
            return True
        if "_activated" in cluster:
            self.update(CLUSTER, place, cluster, State="ACTIVE", _activated=None, _due=now)
        else:
            self.update(CLUSTER, place, cluster, _activated=True, _activated_at=now, _due=now + self.delays.activate)
        return False

    def _cluster_active(self, place: Place, cluster: Record, now: float) -> None:
        self.back_up(place, cluster, now)
        self.update(CLUSTER, place, cluster, StateMessage=None, _due=now + DAY)

    def _cluster_modify_in_progress(self, place: Place, cluster: Record, now: float) -> None:
        """Put the HSMs in limited-write mode, and change their type after the delay."""
        identifier = cluster["ClusterId"]
        devices = self.homes.devices(identifier)
        if "_limited" not in cluster:
            if devices:
                self.homes.limit_writes(identifier)
                self.back_up(place, cluster | {"HsmType": cluster["_before"]}, now)
            self.update(CLUSTER, place, cluster, _limited=True, _due=now + self.delays.modify_hsm * len(devices))
            return
        if devices:
            self.homes.change_type(identifier, HsmType(cluster["HsmType"]))
        for hsm in self.hsms(place, cluster):
            self.update(HSM, place, hsm, HsmType=cluster["HsmType"])
        self.update(CLUSTER, place, cluster, State="ACTIVE", StateMessage=None, _limited=None, _due=now + DAY)

    _cluster_rollback_in_progress = _cluster_modify_in_progress

    def _cluster_pending_rollback(self, place: Place, cluster: Record, _now: float) -> None:
        """Start a rollback that was requested during the migration, which has now ended."""
        due = cluster["_due"] + self.delays.modify_hsm * len(self.hsms(place, cluster))
        self.update(CLUSTER, place, cluster, State="ROLLBACK_IN_PROGRESS", _due=due)

    def _cluster_delete_in_progress(self, place: Place, cluster: Record, now: float) -> None:
        self.homes.delete_backup(cluster["ClusterId"])
        self.update(CLUSTER, place, cluster, State="DELETED", StateMessage=None, _due=now + DAY)

    def _cluster_deleted(self, place: Place, cluster: Record, _now: float) -> None:
        self.records.delete(CLUSTER, place, cluster["ClusterId"])

    def _hsm_create_in_progress(self, place: Place, hsm: Record, now: float) -> None:
        """Create an HSM: empty, from the cluster's last backup, or as a copy of another."""
        identifier = hsm["ClusterId"]
        cluster = self.require(CLUSTER, place, identifier)
        membership = Membership(identifier=hsm["HsmId"], address=hsm["_address"])
        hsm_type = HsmType(cluster["HsmType"])
        devices = self.homes.devices(identifier)
        if cluster["State"] == "UNINITIALIZED":
            mode = Mode[cluster["Mode"]]
            self.homes.create(identifier, hsm_type, mode, membership, new_key)
            certificates = hsm_certificates(self.homes.roots, self.homes.identity(identifier, KEY), mode)
            self.homes.write_identity(identifier, certificate_files(self.homes.roots, certificates))
            self.update(CLUSTER, place, cluster, Certificates=certificates)
        elif not devices:
            self.homes.restore(identifier, self.last_backup(place, cluster) or identifier, hsm_type, membership)
        elif hsm["HsmId"] not in {device.membership.identifier for device in devices}:
            self.back_up(place, cluster, now)
            self.homes.add(identifier, membership)
        self.update(HSM, place, hsm, **hsm["_shown"], _shown=None, State="ACTIVE", StateMessage=None, _due=None)

    def _hsm_delete_in_progress(self, place: Place, hsm: Record, now: float) -> None:
        identifier = hsm["ClusterId"]
        name = hsm["HsmId"]
        cluster = self.require(CLUSTER, place, identifier)
        devices = {device.membership.identifier: device for device in self.homes.devices(identifier)}
        if devices.keys() == {name}:
            if cluster["State"] == "UNINITIALIZED":
                self.update(CLUSTER, place, cluster, Certificates={})
            else:
                # The cluster's next HSM restores this copy, even if the backup is deleted.
                self.homes.copy_backup(self.back_up(place, cluster, now), identifier)
        if name in devices:
            self.homes.save_log(place, identifier, devices[name])
            self.homes.remove(identifier, name)
        # Back up last: removing an HSM with the only copy of a key fails, and is retried many times.
        self.back_up(place, cluster, now)
        self.records.delete(HSM, place, name)

    def back_up(self, place: Place, cluster: Record, now: float) -> str:
        """Back up a cluster if it has HSMs, and return the backup's ID."""
        identifier = new_identifier("backup")
        if not self.homes.devices(cluster["ClusterId"]):
            return identifier
        self.homes.back_up(cluster["ClusterId"], identifier)
        self.add_backup(place, identifier, cluster, now, ClusterId=cluster["ClusterId"], CreateTimestamp=now)
        return identifier
