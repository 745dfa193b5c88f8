"""Return the resources of a running server to an earlier state, from another process."""

from __future__ import annotations

from bridge.aws import faults
from bridge.aws.cloudhsm import subnets
from bridge.aws.cloudhsm.cluster_files import Homes
from bridge.aws.cloudhsm.resource_records import BACKUP, CLUSTER, HSM
from bridge.aws.cloudwatch import logs
from bridge.aws.core.records import Place, Record, Records
from bridge.aws.kms.key_records import ALIAS, DISCARDED, GRANT, KEY, STORE

_WITH_FILES = (CLUSTER, HSM, BACKUP)
_KINDS = (
    *_WITH_FILES,
    KEY,
    ALIAS,
    GRANT,
    STORE,
    subnets.VPC,
    subnets.SUBNET,
    subnets.DELETED_SUBNET,
    logs.LOG_GROUP,
    faults.FAULT,
)

_Resources = dict[tuple[str, Place, str], Record]  # by kind, place and name


class FirstState:
    """The resources of AWS's API at one moment. Users, roles, their credentials and the clock are not part of it."""

    def __init__(self, records: Records, homes: Homes, cluster: str) -> None:
        """Remember the present state. The caller returns the contents of ``cluster`` to this moment."""
        self._records = records
        self._homes = homes
        self._cluster = cluster
        self._first = self._read()

    def restore(self) -> None:
        """Delete the newer resources and the pending faults, and undo the changes of the older resources.

        Older backups, and older clusters but the named one, stay as they are now. Key material that was destroyed does
        not come back. Hold ``homes.changes()``. Raises HsmError if the disk fails.
        """
        # Files first: the server would make a new record for the home of a cluster.
        for kind, _, name in self._read().keys() - self._first.keys():
            if kind == CLUSTER:
                self._homes.drop(name)
            if kind in (CLUSTER, BACKUP):
                self._homes.delete_backup(name)

        with self._records.transaction():
            present = self._read()
            for address in present.keys() - self._first.keys():
                self._delete(*address, present[address])
            for address, record in self._first.items():
                if present.get(address) != record and self._comes_back(address[0], record):
                    self._records.put(*address, record)

    def _read(self) -> _Resources:
        return {(kind, place, name): record for kind in _KINDS for place, name, record in self._records.scan(kind)}

    def _delete(self, kind: str, place: Place, name: str, record: Record) -> None:
        self._records.delete(kind, place, name)
        if kind in (KEY, STORE):
            # Only the server has the logins with which it destroys key material, or that it must end.
            self._records.put(DISCARDED, place, name, record | {"_due": 1})

    def _comes_back(self, kind: str, record: Record) -> bool:
        return kind not in _WITH_FILES or (kind != BACKUP and record["ClusterId"] == self._cluster)
