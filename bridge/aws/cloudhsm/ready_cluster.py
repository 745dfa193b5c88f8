"""A cluster with which programs can begin at once: what AWS's guide does in ten steps."""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import closing
from copy import copy
from dataclasses import dataclass, field
from functools import partial
from itertools import cycle

from botocore import xform_name

from bridge.aws.cloudhsm.certificates import signed
from bridge.aws.cloudhsm.resource_records import AT_ONCE, CLUSTER
from bridge.aws.cloudhsm.service import CloudHsm
from bridge.aws.service_interface import Call, Caller
from bridge.cluster.identifiers import new_identifier
from bridge.engine import Role, SessionRules
from bridge.engine.users import FIRST_ADMIN
from bridge.production.twin import Plan, fill, plan_of

_PLAIN = plan_of()


@dataclass(frozen=True)
class Users:
    """Who is to be in the cluster: the first admin, and a crypto user."""

    admin_password: bytes = field(repr=False)
    name: str
    password: bytes = field(repr=False)


def begin_cluster(clusters: CloudHsm, now: float, plan: Plan = _PLAIN) -> str:
    """Create a cluster in the home's account and region, also of a type that AWS has ended; return its identifier."""
    identifier, place = new_identifier("cluster"), clusters.home_place
    kind = {"HsmType": plan.hsm_type.value, "Mode": plan.mode.name}
    clusters.add_cluster(place, identifier, now, clusters.subnets.usual(place), State="UNINITIALIZED", **kind)
    return identifier


def finish_cluster(
    clusters: CloudHsm, now: float, cluster: str, users: Callable[[], Users], plan: Plan = _PLAIN
) -> None:
    """Make a new cluster ACTIVE, with both users and all of the plan that it began with.

    Delays and the quota of HSMs do not count here. ``users`` is called when the home of the cluster is there.
    """
    clusters = copy(clusters)  # which shares its lock
    clusters.delays, clusters.most_hsms = AT_ONCE, sys.maxsize
    ask = partial(_ask, clusters, now, ClusterId=cluster)
    zones = cycle(sorted(clusters.found(CLUSTER, clusters.home_place, cluster)["SubnetMapping"]))
    ask("CreateHsm", AvailabilityZone=next(zones))
    certificate, authority = signed(clusters.found(CLUSTER, clusters.home_place, cluster)["Certificates"]["ClusterCsr"])
    ask("InitializeCluster", SignedCert=certificate, TrustAnchor=authority)
    wanted = users()
    with closing(clusters.homes.open(cluster)) as opened:
        with closing(opened.open_session(SessionRules(internal=True))) as session:
            session.activate(wanted.admin_password)
            session.login(Role.ADMIN, FIRST_ADMIN, wanted.admin_password)
            session.create_user(Role.CRYPTO_USER, wanted.name, wanted.password)
        fill(opened, plan, wanted.admin_password, wanted.password)
    clusters.run_due_tasks(now)
    for _ in range(1, plan.hsms or 1):
        ask("CreateHsm", AvailabilityZone=next(zones))


def abandon_cluster(clusters: CloudHsm, now: float, cluster: str) -> None:
    """Delete what there is of a cluster that was not finished; a backup stays if it was initialized."""
    clusters.run_due_tasks(now)
    found = clusters.records.get(CLUSTER, clusters.home_place, cluster)
    if found and found["State"] != "DELETED":
        for hsm in clusters.hsms(clusters.home_place, found):
            _ask(clusters, now, "DeleteHsm", ClusterId=cluster, HsmId=hsm["HsmId"])
        _ask(clusters, now, "DeleteCluster", ClusterId=cluster)


def _ask(clusters: CloudHsm, now: float, operation: str, **given: object) -> None:
    place = clusters.home_place
    getattr(clusters, xform_name(operation))(Call(operation, given, Caller(place.account, "", ""), place, now, ""))
    clusters.run_due_tasks(now)
