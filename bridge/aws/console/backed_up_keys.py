"""Find out which keys a backup could bring back, for the warning before a key is deleted."""

from __future__ import annotations

import math
from collections.abc import Collection, Mapping
from contextlib import suppress
from functools import lru_cache
from hashlib import sha256
from typing import NamedTuple

from bridge.aws.cloudhsm import Homes
from bridge.aws.cloudhsm.model import BackupRecord
from bridge.aws.cloudhsm.resource_records import BACKUP
from bridge.aws.console.page import Visit
from bridge.cluster import Cluster
from bridge.engine import HsmError
from bridge.store.formats.records import KEY

_MAX_CACHED_BACKUPS = 1000


class Copy(NamedTuple):
    """A key's copy in a backup."""

    until: float | None  # when the backup goes, if it is pending deletion


def backed_up_keys(visit: Visit, cluster: Cluster, handles: Collection[int]) -> Mapping[int, Copy]:
    """Return the best copy of each key that a backup of the account has, in any region.

    Only the material tells: keys have no date, and clones give the same handle to different keys.
    """
    missing = {}
    for hsm in cluster.reachable_hsms():
        for handle in handles:
            if key := hsm.get(handle):
                missing[handle] = _digest(key.material)

    found: dict[int, Copy] = {}
    for backup in _restorable_backups(visit):
        if not missing:
            break

        with suppress(HsmError):  # a backup that cannot be read restores no key
            digests = _digests_in(visit.homes, backup["BackupId"])
            found |= {handle: Copy(backup.get("DeleteTimestamp")) for handle in missing if missing[handle] in digests}
            missing = {handle: digest for handle, digest in missing.items() if handle not in found}
    return found


def _restorable_backups(visit: Visit) -> list[BackupRecord]:
    """Return the account's backups, first those that stay longest."""
    backups = [
        backup
        for place, _, backup in visit.cloudhsm.records.scan(BACKUP)
        if place.account == visit.caller.account and backup["BackupState"] != "DELETED"
    ]
    return sorted(backups, key=lambda each: (-each.get("DeleteTimestamp", math.inf), -each["CreateTimestamp"]))


@lru_cache(_MAX_CACHED_BACKUPS)
def _digests_in(homes: Homes, backup: str) -> frozenset[bytes]:
    """Return the digests of a backup's keys. A backup never changes, and is slow to read."""
    return frozenset(_digest(secret) for name, _, secret in homes.read_backup(backup).records if name.startswith(KEY))


def _digest(material: bytes) -> bytes:
    return sha256(material).digest()
