"""A cluster with which programs can begin at once: what AWS's guide does in ten steps."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass, field

from botocore import xform_name

from bridge.aws.calls import Call, Caller
from bridge.aws.cloudhsm.certificates import signed
from bridge.aws.cloudhsm.clusters import CREATABLE
from bridge.aws.cloudhsm.service import CloudHsm
from bridge.aws.state import Record
from bridge.engine import Role
from bridge.engine.users import FIRST_ADMIN


@dataclass(frozen=True)
class Users:
    """Who is to be in the cluster: the first admin, and a crypto user."""

    admin_password: bytes = field(repr=False)
    name: str
    password: bytes = field(repr=False)


def begin(clusters: CloudHsm, now: float) -> str:
    """Create a cluster in the home's account and region; return its identifier."""
    subnets = [subnet["SubnetId"] for subnet in clusters.subnets.usual(clusters.home_place)]
    made = _ask(clusters, now, "CreateCluster", HsmType=CREATABLE, Mode="NON_FIPS", SubnetIds=subnets)
    return str(made["Cluster"]["ClusterId"])


def finish(clusters: CloudHsm, now: float, cluster: str, users: Callable[[], Users]) -> None:
    """Bring a new cluster to where it is ACTIVE and has both users; one that was left half-done goes on.

    Args:
        clusters: whose changes take no time.
        users: returns them when the home of the cluster is there; their passwords are the same each time.
    """

    def described() -> Record:
        (found,) = _ask(clusters, now, "DescribeClusters", Filters={"clusterIds": [cluster]})["Clusters"]
        return dict(found)

    known = described()
    if not known["Hsms"]:
        _ask(clusters, now, "CreateHsm", ClusterId=cluster, AvailabilityZone=min(known["SubnetMapping"]))
        known = described()
    if known["State"] == "UNINITIALIZED":
        certificate, authority = signed(known["Certificates"]["ClusterCsr"])
        _ask(clusters, now, "InitializeCluster", ClusterId=cluster, SignedCert=certificate, TrustAnchor=authority)
        clusters.settle(now)
    wanted = users()
    with closing(clusters.homes.open(cluster)) as opened, closing(opened.open_session()) as session:
        if not any(hsm.activated for hsm in clusters.homes.devices(cluster)):
            session.activate(wanted.admin_password)
        session.login(Role.ADMIN, FIRST_ADMIN, wanted.admin_password)
        if (Role.CRYPTO_USER, wanted.name.lower()) not in {(user.role, user.name) for user in session.users()}:
            session.create_user(Role.CRYPTO_USER, wanted.name, wanted.password)
    clusters.settle(now)


def _ask(clusters: CloudHsm, now: float, operation: str, **given: object) -> Record:
    clusters.settle(now)
    place = clusters.home_place
    answer: Record = getattr(clusters, xform_name(operation))(
        Call(operation, given, Caller(place.account, "", ""), place, now, "")
    )
    return answer
