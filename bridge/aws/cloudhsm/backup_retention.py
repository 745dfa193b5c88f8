"""How long backups are kept: the retention policy, expiry, and the last steps of a deleted backup."""

from __future__ import annotations

from collections.abc import Mapping

from bridge.aws.cloudhsm.delays import DAY
from bridge.aws.cloudhsm.model import BackupRecord, RetentionPolicy
from bridge.aws.cloudhsm.resource_records import BACKUP, CLUSTER, Resources, invalid
from bridge.aws.core.records import Place

RETENTION_DAYS = range(7, 380)
DEFAULT_RETENTION: RetentionPolicy = {"Type": "DAYS", "Value": "90"}
BACKUP_RESTORE_SECONDS = 7 * DAY  # after DeleteBackup


def validate_retention(policy: Mapping[str, object]) -> RetentionPolicy:
    """Return the policy of a request as a cluster stores it.

    Raises:
        AwsError: ``CloudHsmInvalidRequestException`` unless it is a number of days in ``RETENTION_DAYS``.
    """
    value = str(policy.get("Value") or "")
    if policy.get("Type") != "DAYS" or not value.isdecimal() or int(value) not in RETENTION_DAYS:
        raise invalid(f"Backups are kept for {RETENTION_DAYS[0]} to {RETENTION_DAYS[-1]} DAYS.")
    return {"Type": "DAYS", "Value": value}


class BackupRetention(Resources):
    """The steps of a backup over time; :class:`StateTransitions` runs them."""

    def expiry(self, place: Place, backup: BackupRecord) -> float | None:
        """Return when a backup expires under its cluster's retention policy; None for never."""
        cluster = self.records.get(CLUSTER, place, backup.get("ClusterId", ""))
        if backup["NeverExpires"] or cluster is None:
            return None

        days = int(cluster["BackupRetentionPolicy"]["Value"])
        return backup["CreateTimestamp"] + days * DAY

    def _backup_create_in_progress(self, place: Place, backup: BackupRecord, _now: float) -> None:
        expiry = self.expiry(place, backup)
        with self.editing(BACKUP, place, backup) as current:
            current["BackupState"] = "READY"
            current["_due"] = expiry

    def _backup_ready(self, place: Place, backup: BackupRecord, now: float) -> None:
        """Delete an expired backup, unless it is the cluster's newest."""
        newer = (
            each["ClusterId"] == backup["ClusterId"] and each["CreateTimestamp"] > backup["CreateTimestamp"]
            for each in self.records.all(BACKUP, place).values()
            if "ClusterId" in each and each["BackupState"] == "READY"
        )
        if any(newer):
            self._backup_pending_deletion(place, backup, now)
        else:
            with self.editing(BACKUP, place, backup) as current:
                current["_due"] = now + DAY

    def _backup_pending_deletion(self, place: Place, backup: BackupRecord, now: float) -> None:
        self.homes.delete_backup(backup["BackupId"])
        with self.editing(BACKUP, place, backup) as current:
            current["BackupState"] = "DELETED"
            current["_due"] = now + DAY

    def _backup_deleted(self, place: Place, backup: BackupRecord, _now: float) -> None:
        self.records.delete(BACKUP, place, backup["BackupId"])
