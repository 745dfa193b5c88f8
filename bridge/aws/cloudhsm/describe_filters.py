"""The filters of DescribeClusters and DescribeBackups. Deleted resources remain for a day; only filters find them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from bridge.aws.cloudhsm.resource_records import invalid
from bridge.aws.core.records import Record

_Filter = Callable[[Record], Any]


def filter_clusters(clusters: Iterable[Record], params: Mapping[str, Any], state: _Filter) -> list[Record]:
    """Return the clusters that a call asks for; ``state`` returns the state that a cluster shows."""
    filters = {"clusterIds": lambda each: each["ClusterId"], "vpcIds": lambda each: each["VpcId"], "states": state}
    if not {"clusterIds", "states"} & (params.get("Filters") or {}).keys():
        clusters = [each for each in clusters if each["State"] != "DELETED"]
    return _apply(clusters, params, filters)


def filter_backups(backups: Iterable[Record], params: Mapping[str, Any]) -> list[Record]:
    """Return the backups that a call asks for."""
    filters: dict[str, _Filter] = {
        "backupIds": lambda each: each["BackupId"],
        "sourceBackupIds": lambda each: each.get("SourceBackup"),
        "clusterIds": lambda each: each.get("ClusterId"),
        "states": lambda each: each["BackupState"],
        "neverExpires": lambda each: str(each["NeverExpires"]).lower(),
    }
    if not {"backupIds", "sourceBackupIds", "states"} & (params.get("Filters") or {}).keys():
        backups = [each for each in backups if each["BackupState"] != "DELETED"]
    return _apply(backups, params, filters)


def _apply(records: Iterable[Record], params: Mapping[str, Any], filters: Mapping[str, _Filter]) -> list[Record]:
    wanted = params.get("Filters") or {}
    for name in wanted:
        if name not in filters:
            raise invalid(f"There is no filter '{name}'. Choose from {', '.join(filters)}.")
    return [record for record in records if all(filters[name](record) in values for name, values in wanted.items())]
