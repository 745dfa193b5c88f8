"""Create an active cluster with users in one step, for ``--ready`` and for tests."""

from __future__ import annotations

import sys
from contextlib import closing
from copy import copy
from dataclasses import dataclass, field
from functools import partial
from itertools import cycle

from botocore import xform_name

from bridge.aws.cloudhsm.backup_retention import DEFAULT_RETENTION
from bridge.aws.cloudhsm.certificates import CustomerCa
from bridge.aws.cloudhsm.delays import AT_ONCE
from bridge.aws.cloudhsm.resource_records import CLUSTER, new_cluster
from bridge.aws.cloudhsm.service import CloudHsm
from bridge.aws.core.service import Call, Caller
from bridge.cluster.identifiers import new_identifier
from bridge.engine import Role, SessionRules
from bridge.engine.model.users import FIRST_ADMIN
from bridge.twin.creation import fill
from bridge.twin.plan import Plan, plan_of
from bridge.twin.summary import log_summary

_DEFAULT_PLAN = plan_of()


@dataclass(frozen=True)
class Users:
    """The first admin's password, and a crypto user."""

    admin_password: bytes = field(repr=False)
    name: str
    password: bytes = field(repr=False)


def begin_cluster(clusters: CloudHsm, now: float, plan: Plan = _DEFAULT_PLAN, identifier: str | None = None) -> str:
    """Create a cluster's record and return its ID. Unlike CreateCluster, this allows retired HSM types."""
    identifier = identifier or new_identifier("cluster")
    place = clusters.home_place
    subnets = clusters.subnets.default_subnets(place)

    cluster = new_cluster(
        identifier,
        now,
        subnets,
        DEFAULT_RETENTION,
        State="UNINITIALIZED",
        HsmType=plan.hsm_type.value,
        Mode=plan.mode.name,
    )
    clusters.save(CLUSTER, place, cluster)
    return identifier


def finish_cluster(
    clusters: CloudHsm, now: float, cluster: str, users: Users, plan: Plan = _DEFAULT_PLAN, ca: CustomerCa | None = None
) -> None:
    """Make a new cluster ACTIVE with its users and the plan's contents, ignoring delays and the HSM quota.

    Args:
        ca: issues the cluster's certificate; by default a throwaway CA does.
    """
    ca = ca or CustomerCa.new()
    clusters = copy(clusters)  # the copy shares the lock
    clusters.delays = AT_ONCE
    clusters.max_hsms = sys.maxsize
    call = partial(_call, clusters, now, ClusterId=cluster)
    record = partial(clusters.require, CLUSTER, clusters.home_place, cluster)

    zones = cycle(sorted(record()["SubnetMapping"]))
    call("CreateHsm", AvailabilityZone=next(zones))
    certificate = ca.sign(record()["Certificates"]["ClusterCsr"])
    call("InitializeCluster", SignedCert=certificate, TrustAnchor=ca.chain)

    with closing(clusters.homes.open(cluster)) as opened:
        with closing(opened.open_session(SessionRules(internal=True))) as session:
            session.activate(users.admin_password)
            session.login(Role.ADMIN, FIRST_ADMIN, users.admin_password)
            session.create_user(Role.CRYPTO_USER, users.name, users.password)
        fill(opened, plan, users.admin_password, users.password)
    clusters.run_due_tasks(now)

    for _ in range(1, plan.hsms or 1):
        call("CreateHsm", AvailabilityZone=next(zones))
    log_summary(plan, users.name)


def abandon_cluster(clusters: CloudHsm, now: float, cluster: str) -> None:
    """Delete an unfinished cluster. If it was initialized, a backup remains."""
    clusters.run_due_tasks(now)
    record = clusters.records.get(CLUSTER, clusters.home_place, cluster)
    if record and record["State"] != "DELETED":
        for hsm in clusters.hsms(clusters.home_place, record):
            _call(clusters, now, "DeleteHsm", ClusterId=cluster, HsmId=hsm["HsmId"])
        _call(clusters, now, "DeleteCluster", ClusterId=cluster)


def _call(clusters: CloudHsm, now: float, operation: str, **params: object) -> None:
    place = clusters.home_place
    call = Call(operation, params, Caller(place.account, user="", access_key=""), place, now, request_id="")
    method = getattr(clusters, xform_name(operation))

    method(call)
    clusters.run_due_tasks(now)
