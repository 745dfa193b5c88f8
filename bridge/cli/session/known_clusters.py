"""List a home's clusters with their regions. This needs no login, no server, and none of AWS's packages."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import closing, suppress
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from bridge.cluster.identifiers import cluster_identifier
from bridge.engine import HsmError
from bridge.locate.default_hsm import clusters_in
from bridge.store.disk.layout import SERVICE, outer_home

if TYPE_CHECKING:  # importing this package would load the whole service
    from bridge.aws.cloudhsm.model import ClusterRecord


class KnownCluster(NamedTuple):
    """A cluster that has files on this machine, or a record in the local AWS API."""

    identifier: str
    home: Path | None  # None while it has no HSM
    region: str | None = None  # None until AWS's API has seen it
    name: str | None = None  # its tag Name


def known_clusters(home: Path) -> list[KnownCluster]:
    """Return the home's own cluster, and then the others by ID. Files that cannot be read are left out."""
    folders = {}
    with suppress(OSError):
        folders = clusters_in(home)
    if own := cluster_identifier(home):
        folders[own] = home

    found = {identifier: KnownCluster(identifier, folder) for identifier, folder in folders.items()}
    with suppress(HsmError):
        for cluster in _recorded_clusters(home):
            found[cluster.identifier] = cluster._replace(home=folders.get(cluster.identifier))

    return sorted(found.values(), key=lambda cluster: (cluster.home != home, cluster.identifier))


def cluster_in(home: Path) -> KnownCluster | None:
    """Return the cluster whose HSMs are in ``home``; None if there is none."""
    return next((cluster for cluster in known_clusters(outer_home(home)) if cluster.home == home), None)


def _recorded_clusters(home: Path) -> Iterator[KnownCluster]:
    file = home / SERVICE / "state.db"
    if not os.path.exists(file):
        return

    from bridge.aws.core.records import RecordKind, Records, tag_dict  # few homes need it

    kind: RecordKind[ClusterRecord] = RecordKind("cluster")
    with closing(Records(file)) as records:
        for place, identifier, record in records.scan(kind):
            if record["State"] != "DELETED":
                yield KnownCluster(identifier, None, place.region, tag_dict(record.get("TagList")).get("Name"))
