"""The filters of DescribeClusters and DescribeBackups. Deleted resources remain for a day; only filters find them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from bridge.aws.cloudhsm.model import BackupRecord, ClusterRecord
from bridge.aws.cloudhsm.resource_records import invalid

type _Filters[T] = Mapping[str, Callable[[T], str | None]]
"""For each filter's name, how to read the value that it compares."""


def filter_clusters(
    clusters: Iterable[ClusterRecord], params: Mapping[str, Any], state: Callable[[ClusterRecord], str]
) -> list[ClusterRecord]:
    """Return the clusters that a call asks for; ``state`` returns the state that a cluster shows.

    Raises:
        AwsError: ``CloudHsmInvalidRequestException`` for an unknown filter.
    """
    filters: _Filters[ClusterRecord] = {
        "clusterIds": lambda each: each["ClusterId"],
        "vpcIds": lambda each: each["VpcId"],
        "states": state,
    }

    wanted = params.get("Filters") or {}
    if {"clusterIds", "states"}.isdisjoint(wanted):
        clusters = [each for each in clusters if each["State"] != "DELETED"]
    return _apply(clusters, wanted, filters)


def filter_backups(backups: Iterable[BackupRecord], params: Mapping[str, Any]) -> list[BackupRecord]:
    """Return the backups that a call asks for.

    Raises:
        AwsError: ``CloudHsmInvalidRequestException`` for an unknown filter.
    """
    filters: _Filters[BackupRecord] = {
        "backupIds": lambda each: each["BackupId"],
        "sourceBackupIds": lambda each: each.get("SourceBackup"),
        "clusterIds": lambda each: each.get("ClusterId"),
        "states": lambda each: each["BackupState"],
        "neverExpires": lambda each: str(each["NeverExpires"]).lower(),
    }

    wanted = params.get("Filters") or {}
    if {"backupIds", "sourceBackupIds", "states"}.isdisjoint(wanted):
        backups = [each for each in backups if each["BackupState"] != "DELETED"]
    return _apply(backups, wanted, filters)


def _apply[T](records: Iterable[T], wanted: Mapping[str, list[str]], filters: _Filters[T]) -> list[T]:
    for name in wanted:
        if name not in filters:
            raise invalid(f"There is no filter '{name}'. Choose from {', '.join(filters)}.")

    return [record for record in records if all(filters[name](record) in values for name, values in wanted.items())]
