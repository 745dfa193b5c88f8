"""The record of the cluster that ``hsmbridge aws --ready`` creates."""

from __future__ import annotations

from typing import NotRequired, TypedDict

from bridge.aws.core.records import GLOBAL, RecordKind, Records


class Shape(TypedDict):
    """The options of the first start. Later starts must not contradict them."""

    twin: str | None  # a short hash of the twin's users and keys; None if it has none
    hsm_type: str
    mode: str
    hsms: int
    properties: NotRequired[str]  # a short hash of the users, keys and switches of --properties
    ca_cert: NotRequired[str]  # a short hash of the certificate of --ca-cert; missing for a throwaway CA


class FirstCluster(TypedDict):
    """The first cluster. Its record outlives it, so that a cluster that was deleted is not created again."""

    cluster: str  # its identifier
    ready: bool  # False while it is being created; the next start replaces an unfinished cluster
    shape: NotRequired[Shape]  # missing if an earlier version created it


DEFAULT_SHAPE = Shape(twin=None, hsm_type="hsm2m.medium", mode="non-fips", hsms=1)  # if the record has no shape

FIRST_CLUSTER = RecordKind[FirstCluster]("first-cluster")
_NAME = "first-cluster"  # of the only record


def load_first_cluster(records: Records) -> FirstCluster | None:
    """Return the record; None if ``--ready`` has never begun to create a cluster."""
    return records.get(FIRST_CLUSTER, GLOBAL, _NAME)


def save_first_cluster(records: Records, first: FirstCluster) -> None:
    """Add or replace the record."""
    records.put(FIRST_CLUSTER, GLOBAL, _NAME, first)
