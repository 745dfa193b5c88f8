"""State changes over time: clusters and HSMs become ready, and clusters are backed up.

A record's state names the work that is left. Each step does the work first and then stores the next state, so a step
that was killed is simply repeated.
"""

from __future__ import annotations

import logging

from bridge.aws.cloudhsm.backup_retention import DEFAULT_RETENTION, BackupRetention
from bridge.aws.cloudhsm.certificates import certificate_files, hsm_certificates, new_key
from bridge.aws.cloudhsm.delays import DAY
from bridge.aws.cloudhsm.model import BackupBasics, ClusterRecord, HsmRecord, ResourceRecord
from bridge.aws.cloudhsm.quotas import MAX_STATE_MESSAGE_LENGTH
from bridge.aws.cloudhsm.resource_records import BACKUP, CLUSTER, HSM, new_cluster, state_of
from bridge.aws.core.records import Place, RecordKind
from bridge.cluster.identifiers import new_identifier
from bridge.engine import HsmError
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.state.membership import Membership
from bridge.store.disk.layout import CERTIFICATE, CUSTOMER_CA, KEY

_log = logging.getLogger(__name__)

_RETRY_SECONDS = 10.0
_KINDS = [RecordKind[ResourceRecord](kind) for kind in (CLUSTER, HSM, BACKUP)]  # in the order of their steps


class StateTransitions(BackupRetention):
    """Moves resources to their next state."""

    _started = False

    def run_due_tasks(self, now: float) -> None:
        with self._working:
            if not self._started:
                known = {name for _, name, _ in self.records.scan(CLUSTER)}
                known |= {name for _, name, _ in self.records.scan(BACKUP)}
                self.homes.delete_orphaned_backups(known)
                self._started = True
                # First of all, because a step can wait long for one cluster's lock.
                self._serve_clusters()

            self._adopt_clusters(now)
            while self._run_due_steps(now):
                pass

            self._serve_clusters()

    def _serve_clusters(self) -> None:
        if self.daemons is not None:
            self.daemons.serve(self.served_homes())

    def _run_due_steps(self, now: float) -> bool:
        """Run one step of each resource that is due. Return whether any has changed."""
        has_changed = False
        for kind in _KINDS:
            for place, name, record in self.records.due(kind, now):
                if self._step(kind, place, name, record, now):
                    has_changed = True
        return has_changed

    def _step(
        self, kind: RecordKind[ResourceRecord], place: Place, name: str, record: ResourceRecord, now: float
    ) -> bool:
        """Run the method ``_<kind>_<state>`` of a record. Return whether the record has changed."""
        try:
            with self.homes.changes():
                self.records.refresh()
                current = self.records.get(kind, place, name)
                if current is None or state_of(current) != state_of(record):
                    return True  # a reset came first

                step = getattr(self, f"_{kind}_{state_of(record).lower()}")
                is_waiting = step(place, record, now)
                return not is_waiting
        except Exception as error:
            # One broken resource must not stop the others.
            if isinstance(error, HsmError):
                reason = error.message
            else:
                reason = f"It failed: {type(error).__name__}."
            unexpected = not isinstance(error, HsmError)
            _log.error("a change of a %s failed", kind, extra={"reason": reason}, exc_info=unexpected)

            with self.editing(kind, place, record) as failed:
                failed["_due"] = now + _RETRY_SECONDS
                if "BackupId" not in failed:  # AWS's backups have no message
                    failed["StateMessage"] = reason[:MAX_STATE_MESSAGE_LENGTH]
            return False

    def _adopt_clusters(self, now: float) -> None:
        """Create records for clusters that were not created through AWS's API."""
        unknown = self.homes.all() - {name for _, name, _ in self.records.scan(CLUSTER)}
        for identifier in unknown:
            try:
                devices = self.homes.devices(identifier)
            except HsmError as error:
                _log.error("a cluster cannot be read", extra={"cluster": identifier, "reason": error.message})
                continue
            if not devices:
                continue

            settings = devices[0].settings
            subnets = self.subnets.default_subnets(self.home_place)
            cluster = new_cluster(
                identifier,
                now,
                subnets,
                DEFAULT_RETENTION,
                HsmType=settings.hsm_type.value,
                Mode=settings.mode.name,
                State="INITIALIZED",
            )
            if devices[0].activated:
                cluster["State"] = "ACTIVE"
            cluster["_due"] = now
            self.save(CLUSTER, self.home_place, cluster)

    def _cluster_create_in_progress(self, place: Place, cluster: ClusterRecord, now: float) -> None:
        with self.editing(CLUSTER, place, cluster) as current:
            if "SourceBackupId" in cluster:
                current["State"] = "ACTIVE"
                current["_due"] = now + DAY
            else:
                current["State"] = "UNINITIALIZED"
                current.pop("_due", None)

    def _cluster_initialize_in_progress(self, place: Place, cluster: ClusterRecord, now: float) -> None:
        certificate, anchor = cluster["_signed"]
        files = {CERTIFICATE: certificate.encode(), CUSTOMER_CA: anchor.encode()}
        self.homes.write_identity(cluster["ClusterId"], files)

        with self.editing(CLUSTER, place, cluster) as current:
            current["State"] = "INITIALIZED"
            current["Certificates"] = {"ClusterCertificate": certificate}
            current["_due"] = now
            current.pop("StateMessage", None)
            current.pop("_signed", None)

    def _cluster_initialized(self, place: Place, cluster: ClusterRecord, now: float) -> bool:
        """Wait for the activation; return True while waiting."""
        devices = self.homes.devices(cluster["ClusterId"])
        if not devices or not devices[0].activated:
            return True

        with self.editing(CLUSTER, place, cluster) as current:
            if "_activated" in cluster:
                current["State"] = "ACTIVE"
                current["_due"] = now
                current.pop("_activated", None)
            else:
                current["_activated"] = True
                current["_activated_at"] = now
                current["_due"] = now + self.delays.activate
        return False

    def _cluster_active(self, place: Place, cluster: ClusterRecord, now: float) -> None:
        self.back_up(place, cluster, now)
        with self.editing(CLUSTER, place, cluster) as current:
            current["_due"] = now + DAY
            current.pop("StateMessage", None)

    def _cluster_modify_in_progress(self, place: Place, cluster: ClusterRecord, now: float) -> None:
        """Put the HSMs in limited-write mode, and change their type after the delay."""
        identifier = cluster["ClusterId"]
        devices = self.homes.devices(identifier)
        if "_limited" not in cluster:
            if devices:
                self.homes.limit_writes(identifier)
                self.back_up(place, cluster | {"HsmType": cluster["_before"]}, now)
            with self.editing(CLUSTER, place, cluster) as current:
                current["_limited"] = True
                current["_due"] = now + self.delays.modify_hsm * len(devices)
            return

        if devices:
            self.homes.change_type(identifier, HsmType(cluster["HsmType"]))
        for hsm in self.hsms(place, cluster):
            with self.editing(HSM, place, hsm) as current_hsm:
                current_hsm["HsmType"] = cluster["HsmType"]

        with self.editing(CLUSTER, place, cluster) as current:
            current["State"] = "ACTIVE"
            current["_due"] = now + DAY
            current.pop("StateMessage", None)
            current.pop("_limited", None)

    _cluster_rollback_in_progress = _cluster_modify_in_progress

    def _cluster_pending_rollback(self, place: Place, cluster: ClusterRecord, _now: float) -> None:
        """Start a rollback that was requested during the migration, which has now ended."""
        due = cluster["_due"] + self.delays.modify_hsm * len(self.hsms(place, cluster))
        with self.editing(CLUSTER, place, cluster) as current:
            current["State"] = "ROLLBACK_IN_PROGRESS"
            current["_due"] = due

    def _cluster_delete_in_progress(self, place: Place, cluster: ClusterRecord, now: float) -> None:
        self.homes.delete_backup(cluster["ClusterId"])
        with self.editing(CLUSTER, place, cluster) as current:
            current["State"] = "DELETED"
            current["_due"] = now + DAY
            current.pop("StateMessage", None)

    def _cluster_deleted(self, place: Place, cluster: ClusterRecord, _now: float) -> None:
        self.records.delete(CLUSTER, place, cluster["ClusterId"])

    def _hsm_create_in_progress(self, place: Place, hsm: HsmRecord, now: float) -> None:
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
            with self.editing(CLUSTER, place, cluster) as current_cluster:
                current_cluster["Certificates"] = certificates
        elif not devices:
            backup = self.last_backup(place, cluster) or identifier
            serial = bytes.fromhex(cluster.get("_token_serial", ""))
            self.homes.restore(identifier, backup, hsm_type, membership, serial)
        elif hsm["HsmId"] not in {device.membership.identifier for device in devices}:
            self.back_up(place, cluster, now)
            self.homes.add(identifier, membership)

        with self.editing(HSM, place, hsm) as current:
            current["EniId"] = hsm["_shown"]["EniId"]
            current["EniIp"] = hsm["_shown"]["EniIp"]
            current["State"] = "ACTIVE"
            current.pop("StateMessage", None)
            current.pop("_shown", None)
            current.pop("_due", None)

    def _hsm_delete_in_progress(self, place: Place, hsm: HsmRecord, now: float) -> None:
        identifier = hsm["ClusterId"]
        name = hsm["HsmId"]
        cluster = self.require(CLUSTER, place, identifier)
        devices = {device.membership.identifier: device for device in self.homes.devices(identifier)}

        if devices.keys() == {name}:
            if cluster["State"] == "UNINITIALIZED":
                with self.editing(CLUSTER, place, cluster) as current:
                    current["Certificates"] = {}
            else:
                # The cluster's next HSM restores this copy, even if the backup is deleted.
                self.homes.back_up(identifier, identifier)
                serial = self.homes.token_serial(identifier)
                with self.editing(CLUSTER, place, cluster) as current:
                    current["_token_serial"] = serial.hex()
                with self.editing(HSM, place, hsm) as current_hsm:
                    current_hsm["_copied"] = True

        if name in devices:
            self.homes.save_log(place, identifier, devices[name])
            self.homes.remove(identifier, name)

        # Back up last: the removal may be retried many times, for the only copy of a key or for an open file.
        self._back_up_after_removal(place, cluster, self.require(HSM, place, name), now)
        self.records.delete(HSM, place, name)

    def _back_up_after_removal(self, place: Place, cluster: ClusterRecord, removed: HsmRecord, now: float) -> None:
        """Back up the remaining HSMs, or else list the copy that was taken of the last one."""
        identifier = cluster["ClusterId"]
        backup = new_identifier("backup")
        if self.homes.devices(identifier):
            self.homes.back_up(identifier, backup)
        elif "_copied" in removed:
            self.homes.copy_backup(identifier, backup)
        else:
            return  # the cluster was never initialized, or somebody has removed its home

        self._list_backup(place, cluster, backup, now)

    def back_up(self, place: Place, cluster: ClusterRecord, now: float) -> None:
        """Back up a cluster, if it has an HSM."""
        if self.homes.devices(cluster["ClusterId"]):
            backup = new_identifier("backup")
            self.homes.back_up(cluster["ClusterId"], backup)
            self._list_backup(place, cluster, backup, now)

    def _list_backup(self, place: Place, cluster: ClusterRecord, backup: str, now: float) -> None:
        origin: BackupBasics = {"ClusterId": cluster["ClusterId"], "CreateTimestamp": now}
        self.save(BACKUP, place, self.new_backup(place, backup, cluster, now, origin))
