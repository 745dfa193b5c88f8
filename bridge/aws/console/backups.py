"""The pages of backups: the list, and one backup with its forms."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from bridge.aws.cloudhsm.backup_retention import expiry_time
from bridge.aws.console.cluster_names import visible_clusters
from bridge.aws.console.page import TAG_FORMS, Done, Form, Page, Visit, cloudhsm_form


def _list(visit: Visit) -> Mapping[str, Any]:
    cluster = visit.query.get("cluster", "")
    filters = None
    if cluster:
        filters = {"clusterIds": [cluster]}

    found = visit.call("cloudhsmv2", "DescribeBackups", Filters=filters, NextToken=visit.query.get("after"))
    backups = found["Backups"]
    clusters = _clusters_of(visit, backups)
    return {
        "backups": backups,
        "clusters": clusters,
        "expiry": _expiry(backups, clusters),
        "after": found.get("NextToken"),
        "cluster": cluster,
    }


def _clusters_of(visit: Visit, backups: Sequence[Any]) -> Mapping[str, Any]:
    return visible_clusters(visit, {backup["ClusterId"] for backup in backups if "ClusterId" in backup})


def _expiry(backups: Sequence[Any], clusters: Mapping[str, Any]) -> Mapping[str, float]:
    """Return the expiry times by backup ID, for the backups of these clusters."""
    times = {}
    for backup in backups:
        time = expiry_time(backup, clusters.get(backup.get("ClusterId", "")))
        if time is not None:
            times[backup["BackupId"]] = time
    return times


def _show(visit: Visit) -> Mapping[str, Any]:
    backup = visit.describe()
    changing = backup["BackupState"].endswith("_IN_PROGRESS")
    clusters = _clusters_of(visit, [backup])
    return {"backup": backup, "clusters": clusters, "expiry": _expiry([backup], clusters), "changing": changing}


def _set_never_expires(visit: Visit) -> Done:
    forever = visit.field("forever") == "yes"
    visit.call("cloudhsmv2", "ModifyBackupAttributes", BackupId=visit.path_params["backup"], NeverExpires=forever)
    if forever:
        return Done("The backup never expires.")
    return Done("The backup expires with its cluster's retention time.")


_FORMS: Mapping[str, Form] = {
    "copy": cloudhsm_form(
        "CopyBackupToRegion",
        "The copy is in {to}: choose that region to see it.",
        BackupId="backup",
        DestinationRegion="to",
    ),
    "keep": _set_never_expires,
    "delete": cloudhsm_form(
        "DeleteBackup", "The backup will be deleted in seven days. Until then, you can restore it.", BackupId="backup"
    ),
    "restore": cloudhsm_form("RestoreBackup", "The backup is restored.", BackupId="backup"),
    **TAG_FORMS,
}

PAGES = (
    Page("/backups", "backups.html", _list),
    Page("/backups/{backup}", "backup.html", _show, _FORMS),
)
