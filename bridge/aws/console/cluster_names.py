"""The details by which users tell clusters apart: their tags, and the command that created one."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from bridge.aws.cloudhsm import Homes
from bridge.aws.console.page import Visit
from bridge.cluster.identifiers import cluster_identifier
from bridge.store.home.summary import device


def visible_clusters(visit: Visit, identifiers: Collection[str]) -> Mapping[str, Any]:
    """Return these clusters by ID; none if the user may not describe them."""
    if not identifiers:
        return {}

    found = visit.look_up("cloudhsmv2", "DescribeClusters", Filters={"clusterIds": sorted(identifiers)})
    return {cluster["ClusterId"]: cluster for cluster in found.get("Clusters", ())}


def cluster_origins(homes: Homes) -> Mapping[str, str]:
    """Say by ID where a cluster comes from, unless AWS's API created it. Commands are in backticks."""
    own = cluster_identifier(homes.home)
    if own is None:
        return {}

    # A clone continues the numbers of its original's HSMs.
    if device(homes.home).membership.number:
        return {own: "Restored or cloned by `hsmbridge cluster`"}
    return {own: "Created by `hsmbridge init`"}
