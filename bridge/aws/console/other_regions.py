"""Find the other regions in which a user can see clusters, backups, KMS keys or key stores."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from bridge.aws.cloudhsm.resource_records import BACKUP, CLUSTER
from bridge.aws.console.page import Visit
from bridge.aws.kms.model import KEY, STORE


class Listing(NamedTuple):
    """A kind of resource, with the page and the operation that list it."""

    title: str
    path: str
    kind: str  # of its records
    service: str
    operation: str
    limit: str  # the input member that limits the list
    member: str  # the output member that has the list


_LISTINGS = (
    Listing("Clusters", "/", CLUSTER, "cloudhsmv2", "DescribeClusters", "MaxResults", "Clusters"),
    Listing("Backups", "/backups", BACKUP, "cloudhsmv2", "DescribeBackups", "MaxResults", "Backups"),
    Listing("KMS keys", "/kms", KEY, "kms", "ListKeys", "Limit", "Keys"),
    Listing("Key stores", "/kms#stores", STORE, "kms", "DescribeCustomKeyStores", "Limit", "CustomKeyStores"),
)

LIST_PATHS = frozenset(listing.path for listing in _LISTINGS)


def other_regions(visit: Visit) -> Mapping[str, Sequence[Listing]]:
    """Return the lists that are not empty, by region.

    The records only say where to ask. The API answers, because policies can differ between regions.
    """
    found: dict[str, list[Listing]] = {}
    for listing in _LISTINGS:
        for region in visit.cloudhsm.records.regions(listing.kind, visit.caller.account):
            if region != visit.region and _has_any(visit._replace(region=region), listing):
                found.setdefault(region, []).append(listing)
    return found


def _has_any(visit: Visit, listing: Listing) -> bool:
    output = visit.look_up(listing.service, listing.operation, **{listing.limit: 1})
    return bool(output.get(listing.member))
