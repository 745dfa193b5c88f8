"""The pages of clusters: the list, the form that creates one, and one cluster with all that it takes until it works."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import closing
from typing import Any

from starlette.responses import Response

from bridge.aws.cloudhsm.clusters import CREATABLE
from bridge.aws.cloudhsm.resource_records import is_changing
from bridge.aws.console.page import TAG_FORMS, Done, Form, Page, Visit, asking
from bridge.aws.console.responses import saved
from bridge.aws.errors import AwsError
from bridge.engine.settings import HsmType

_FILES: Mapping[str, tuple[str, str]] = {
    "ClusterCsr": ("ClusterCsr.csr", "Cluster CSR, for your CA to sign"),
    "ClusterCertificate": ("CustomerHsmCertificate.crt", "Cluster certificate that your CA signed"),
    "HsmCertificate": ("HsmCertificate.crt", "HSM certificate"),
    "AwsHardwareCertificate": ("AwsHardwareCertificate.crt", "AWS hardware certificate"),
    "ManufacturerHardwareCertificate": ("ManufacturerHardwareCertificate.crt", "Manufacturer hardware certificate"),
}
"""The certificates by the service's names: how AWS's guide calls the files, and what they are."""


def _list(visit: Visit) -> Mapping[str, Any]:
    found = visit.ask("cloudhsmv2", "DescribeClusters", NextToken=visit.query.get("after"))
    changing = any(is_changing(cluster["State"]) for cluster in found["Clusters"])
    return {"clusters": found["Clusters"], "after": found.get("NextToken"), "changing": changing}


def _offer(visit: Visit) -> Mapping[str, Any]:
    subnets = visit.ask("ec2", "DescribeSubnets")["Subnets"]
    usual = [subnet for subnet in subnets if subnet["DefaultForAz"]]
    chosen = visit.typed.get("subnet", []) if visit.typed else [subnet["SubnetId"] for subnet in usual]
    vpc = usual[0]["VpcId"] if usual else ""
    types = {each.value: each.value == CREATABLE for each in HsmType}
    source = visit.query.get("backup", "")
    return {"subnets": subnets, "vpc": vpc, "chosen": chosen, "types": types, "source": source}


def _create(visit: Visit) -> Done:
    name = visit.field("name")
    made = visit.ask(
        "cloudhsmv2",
        "CreateCluster",
        HsmType=visit.field("type"),
        Mode=visit.field("mode"),
        SubnetIds=visit.typed.get("subnet", []),
        SourceBackupId=visit.field("source"),
        BackupRetentionPolicy={"Type": "DAYS", "Value": visit.field("days")},
        TagList=[{"Key": "Name", "Value": name}] if name else None,
    )["Cluster"]["ClusterId"]
    return Done(f"You created {made}.", f"/clusters/{made}")


def _show(visit: Visit) -> Mapping[str, Any]:
    cluster = visit.described()
    states = [cluster["State"], *(hsm["State"] for hsm in cluster["Hsms"])]
    # AWS notices the activation a little later.
    activated = "INITIALIZED" in states and any(each.activated for each in visit.homes.devices(cluster["ClusterId"]))
    return {
        "cluster": cluster,
        "other_type": _other_type(visit, cluster),
        "files": [(name, meaning) for name, (_, meaning) in _FILES.items() if name in cluster["Certificates"]],
        "changing": activated or any(map(is_changing, states)),
    }


def _other_type(visit: Visit, cluster: Mapping[str, Any]) -> str:
    """Return to which type the HSMs of a cluster can change: to the newer one, and back for a day; empty for none."""
    if cluster["State"] != "ACTIVE":
        return ""
    if cluster["HsmType"] != CREATABLE:
        return CREATABLE
    return HsmType.HSM1_MEDIUM.value if cluster.get("HsmTypeRollbackExpiration", 0) > visit.api.clock() else ""


def _activate(visit: Visit) -> Done:
    """Give the first admin a password, as ``cluster activate`` of AWS's command line does."""
    connected = visit.connect(visit.described()["ClusterId"])
    with closing(connected.cluster):
        if visit.secret("password") != visit.secret("again"):
            raise AwsError("ValidationException", "You typed two passwords that differ.")
        connected.hsm.activate(visit.secret("password"))
    return Done("Log in as admin to create users.", f"/clusters/{visit.names['cluster']}/users")


def _keep(visit: Visit) -> Done:
    policy = {"Type": "DAYS", "Value": visit.field("days")}
    visit.ask("cloudhsmv2", "ModifyCluster", ClusterId=visit.names["cluster"], BackupRetentionPolicy=policy)
    return Done(f"Backups are kept for {policy['Value']} days.")


def _certificate(visit: Visit) -> Response:
    cluster, name = visit.described(), visit.names["name"]
    if name not in _FILES or name not in cluster["Certificates"]:
        raise AwsError("CloudHsmResourceNotFoundException", "The cluster has no such certificate.", 404)
    return saved(f"{cluster['ClusterId']}_{_FILES[name][0]}", cluster["Certificates"][name])


_FORMS: Mapping[str, Form] = {
    "create-hsm": asking(
        "cloudhsmv2", "CreateHsm", "You created {Hsm[HsmId]}.", ClusterId="cluster", AvailabilityZone="zone"
    ),
    "delete-hsm": asking("cloudhsmv2", "DeleteHsm", "You deleted {hsm}.", ClusterId="cluster", HsmId="hsm"),
    "initialize": asking(
        "cloudhsmv2",
        "InitializeCluster",
        "You uploaded both certificates.",
        ClusterId="cluster",
        SignedCert="signed",
        TrustAnchor="anchor",
    ),
    "activate": _activate,
    "keep": _keep,
    "change-type": asking("cloudhsmv2", "ModifyCluster", "You chose {type}.", ClusterId="cluster", HsmType="type"),
    "delete": asking("cloudhsmv2", "DeleteCluster", "You deleted {cluster}.", "/", ClusterId="cluster"),
    **TAG_FORMS,
}

PAGES = (
    Page("/", "clusters.html", _list),
    Page("/create", "create.html", _offer, {"create": _create}),
    Page("/clusters/{cluster}", "cluster.html", _show, _FORMS),
    Page("/clusters/{cluster}/certificates/{name}", "", _certificate),
)
