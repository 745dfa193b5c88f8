"""Return the resources of a running server to an earlier state, from another process."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from bridge.aws import faults
from bridge.aws.cloudhsm import subnets
from bridge.aws.cloudhsm.cluster_files import Homes
from bridge.aws.cloudhsm.resource_records import BACKUP, CLUSTER, HSM
from bridge.aws.cloudwatch import logs
from bridge.aws.core.records import Place, RecordKind, Records
from bridge.aws.kms.model import ALIAS, DISCARDED, GRANT, KEY, STORE, Discarded

_WITH_FILES = (CLUSTER, HSM, BACKUP)
_KINDS: tuple[str, ...] = (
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

_AT_ONCE = 1  # as the date at which a record is due

_Resource = Mapping[str, object]  # of any kind: a reset only compares and copies it


class _Address(NamedTuple):
    """Where a record is stored."""

    kind: RecordKind[_Resource]
    place: Place
    name: str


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
        not come back. Hold ``homes.changes()``.

        Raises:
            HsmError: if the disk fails.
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
                self._delete(address)
            for address, record in self._first.items():
                if present.get(address) != record and self._comes_back(address.kind, record):
                    self._records.put(address.kind, address.place, address.name, record)

    def _read(self) -> dict[_Address, _Resource]:
        resources = {}
        for kind in map(RecordKind[_Resource], _KINDS):
            for place, name, record in self._records.scan(kind):
                resources[_Address(kind, place, name)] = record
        return resources

    def _delete(self, address: _Address) -> None:
        kind, place, name = address
        discarded: Discarded | None = None
        if kind == KEY:
            discarded = self._records.get(KEY, place, name)
        elif kind == STORE:
            discarded = self._records.get(STORE, place, name)

        self._records.delete(kind, place, name)
        if discarded is not None:
            # Only the server has the logins with which it destroys key material, or that it must end.
            discarded["_due"] = _AT_ONCE
            self._records.put(DISCARDED, place, name, discarded)

    def _comes_back(self, kind: str, record: _Resource) -> bool:
        if kind not in _WITH_FILES:
            return True
        return kind != BACKUP and record["ClusterId"] == self._cluster
