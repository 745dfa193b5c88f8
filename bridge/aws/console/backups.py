"""The pages of backups: the list, and one backup that is copied, kept, deleted or restored."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from bridge.aws.console.page import DAY, TAG_FORMS, Done, Form, Page, Visit, asking
from bridge.aws.errors import AwsError


def _list(visit: Visit) -> Mapping[str, Any]:
    cluster = visit.query.get("cluster", "")
    chosen = {"clusterIds": [cluster]} if cluster else None
    found = visit.ask("cloudhsmv2", "DescribeBackups", Filters=chosen, NextToken=visit.query.get("after"))
    backups = found["Backups"]
    return {
        "backups": backups,
        "expiry": _expiry(visit, backups),
        "after": found.get("NextToken"),
        "cluster": cluster,
    }


def _expiry(visit: Visit, backups: Sequence[Mapping[str, Any]]) -> Mapping[str, float]:
    """Return when backups expire, by their identifiers, as far as their clusters can be asked."""
    names = {backup["ClusterId"] for backup in backups if "ClusterId" in backup}
    kept: dict[str, float] = {}
    if names:
        with suppress(AwsError):
            found = visit.ask("cloudhsmv2", "DescribeClusters", Filters={"clusterIds": sorted(names)})
            for cluster in found["Clusters"]:
                kept[cluster["ClusterId"]] = int(cluster["BackupRetentionPolicy"]["Value"]) * DAY
    return {
        backup["BackupId"]: backup["CreateTimestamp"] + kept[backup["ClusterId"]]
        for backup in backups
        if backup.get("ClusterId") in kept and not backup["NeverExpires"]
    }


def _show(visit: Visit) -> Mapping[str, Any]:
    backup = visit.described()
    changing = backup["BackupState"].endswith("_IN_PROGRESS")
    return {"backup": backup, "expiry": _expiry(visit, [backup]), "changing": changing}


def _keep(visit: Visit) -> Done:
    forever = visit.field("forever") == "yes"
    visit.ask("cloudhsmv2", "ModifyBackupAttributes", BackupId=visit.names["backup"], NeverExpires=forever)
    return Done("The backup never expires." if forever else "The backup expires as its cluster says.")


_COPIED = "The copy is in {to}: choose that region to see it."
_DELETED = "The backup will be deleted in seven days. Until then, you can restore it."

_FORMS: Mapping[str, Form] = {
    "copy": asking("cloudhsmv2", "CopyBackupToRegion", _COPIED, BackupId="backup", DestinationRegion="to"),
    "keep": _keep,
    "delete": asking("cloudhsmv2", "DeleteBackup", _DELETED, BackupId="backup"),
    "restore": asking("cloudhsmv2", "RestoreBackup", "The backup is restored.", BackupId="backup"),
    **TAG_FORMS,
}

PAGES = (
    Page("/backups", "backups.html", _list),
    Page("/backups/{backup}", "backup.html", _show, _FORMS),
)
