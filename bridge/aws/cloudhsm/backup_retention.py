"""How long backups are kept: the retention policy, expiry, and the last steps of a deleted backup."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bridge.aws.cloudhsm.delays import DAY
from bridge.aws.cloudhsm.resource_records import BACKUP, CLUSTER, Resources, invalid
from bridge.aws.core.records import Place, Record

RETENTION_DAYS = range(7, 380)
DEFAULT_RETENTION = {"Type": "DAYS", "Value": "90"}
BACKUP_RESTORE_SECONDS = 7 * DAY  # after DeleteBackup


def validate_retention(policy: Record) -> Record:
    """Return the policy of a request as a cluster stores it."""
    value = str(policy.get("Value") or "")
    if policy.get("Type") != "DAYS" or not value.isdecimal() or int(value) not in RETENTION_DAYS:
        raise invalid(f"Backups are kept for {RETENTION_DAYS[0]} to {RETENTION_DAYS[-1]} DAYS.")
    return {"Type": "DAYS", "Value": value}


def expiry_time(backup: Mapping[str, Any], cluster: Mapping[str, Any] | None) -> float | None:
    """Return when a backup expires under its cluster's retention policy; None for never."""
    if backup["NeverExpires"] or cluster is None:
        return None
    return float(backup["CreateTimestamp"] + int(cluster["BackupRetentionPolicy"]["Value"]) * DAY)


class BackupRetention(Resources):
    """The steps of a backup over time; :class:`StateTransitions` runs them."""

    def expiry(self, place: Place, backup: Record) -> float | None:
        """Return the :func:`expiry_time` of a stored backup."""
        return expiry_time(backup, self.records.get(CLUSTER, place, backup.get("ClusterId", "")))

    def _backup_create_in_progress(self, place: Place, backup: Record, _now: float) -> None:
        self.update(BACKUP, place, backup, BackupState="READY", _due=self.expiry(place, backup))

    def _backup_ready(self, place: Place, backup: Record, now: float) -> None:
        """Delete an expired backup, unless it is the cluster's newest."""
        newer = (
            each["ClusterId"] == backup["ClusterId"] and each["CreateTimestamp"] > backup["CreateTimestamp"]
            for each in self.records.all(BACKUP, place).values()
            if "ClusterId" in each and each["BackupState"] == "READY"
        )
        if any(newer):
            self._backup_pending_deletion(place, backup, now)
        else:
            self.update(BACKUP, place, backup, _due=now + DAY)

    def _backup_pending_deletion(self, place: Place, backup: Record, now: float) -> None:
        self.homes.delete_backup(backup["BackupId"])
        self.update(BACKUP, place, backup, BackupState="DELETED", _due=now + DAY)

    def _backup_deleted(self, place: Place, backup: Record, _now: float) -> None:
        self.records.delete(BACKUP, place, backup["BackupId"])
