"""The pages of backups: the list, and one backup with its forms."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from bridge.aws.cloudhsm.resource_records import BACKUP
from bridge.aws.console.cluster_names import visible_clusters
from bridge.aws.console.page import TAG_FORMS, Done, Form, Page, Visit, cloudhsm_form
from bridge.aws.core.records import Place


class _Expiry(NamedTuple):
    """When a backup expires."""

    time: float
    is_newest: bool  # of its cluster; it then stays until there is a newer one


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
        "expiry": _expiry(visit, backups),
        "after": found.get("NextToken"),
        "cluster": cluster,
    }


def _clusters_of(visit: Visit, backups: Sequence[Any]) -> Mapping[str, Any]:
    return visible_clusters(visit, {backup["ClusterId"] for backup in backups if "ClusterId" in backup})


def _expiry(visit: Visit, backups: Sequence[Any]) -> Mapping[str, _Expiry]:
    """Return by ID when these backups expire, if they do. AWS's API does not say it."""
    place = Place(visit.caller.account, visit.region)
    stored = visit.cloudhsm.records.all(BACKUP, place)
    usable = [each for each in stored.values() if each["BackupState"] in ("CREATE_IN_PROGRESS", "READY")]

    newest: dict[str | None, float] = {}
    for backup in usable:
        cluster = backup.get("ClusterId")
        newest[cluster] = max(backup["CreateTimestamp"], newest.get(cluster, 0))

    wanted = {backup["BackupId"] for backup in backups}
    found = {}
    for backup in usable:
        if backup["BackupId"] not in wanted:
            continue

        # The stored time outlives the cluster and its retention policy.
        time = backup.get("_due") if backup["BackupState"] == "READY" else visit.cloudhsm.expiry(place, backup)
        if time is not None:
            found[backup["BackupId"]] = _Expiry(time, backup["CreateTimestamp"] == newest[backup.get("ClusterId")])
    return found


def _show(visit: Visit) -> Mapping[str, Any]:
    backup = visit.describe()
    changing = backup["BackupState"].endswith("_IN_PROGRESS")
    clusters = _clusters_of(visit, [backup])
    return {"backup": backup, "clusters": clusters, "expiry": _expiry(visit, [backup]), "changing": changing}


def _set_never_expires(visit: Visit) -> Done:
    forever = visit.field("forever") == "yes"
    visit.call("cloudhsmv2", "ModifyBackupAttributes", BackupId=visit.path_params["backup"], NeverExpires=forever)
    if forever:
        return Done("The backup never expires.")
    return Done("The backup expires with its cluster's retention time.")


_FORMS: Mapping[str, Form] = {
    "copy": cloudhsm_form(
        "CopyBackupToRegion",
        "The copy is in {to}.",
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
