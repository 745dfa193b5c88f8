"""The pages of clusters: the list, the creation form, and one cluster with its setup steps."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import closing
from typing import Any, NamedTuple

from starlette.responses import Response

from bridge.aws.cloudhsm.clusters import CREATABLE
from bridge.aws.cloudhsm.resource_records import is_changing
from bridge.aws.console.key_stores import visible_key_stores
from bridge.aws.console.page import TAG_FORMS, Done, Form, Page, Visit, cloudhsm_form
from bridge.aws.console.responses import download
from bridge.aws.core.errors import AwsError
from bridge.engine.model.profiles import HsmType


class _File(NamedTuple):
    """A certificate that users can download."""

    name: str  # as in AWS's guide
    description: str


_FILES: Mapping[str, _File] = {
    "ClusterCsr": _File("ClusterCsr.csr", "Cluster CSR, for your CA to sign"),
    "ClusterCertificate": _File("CustomerHsmCertificate.crt", "Cluster certificate that your CA signed"),
    "HsmCertificate": _File("HsmCertificate.crt", "HSM certificate"),
    "AwsHardwareCertificate": _File("AwsHardwareCertificate.crt", "AWS hardware certificate"),
    "ManufacturerHardwareCertificate": _File(
        "ManufacturerHardwareCertificate.crt", "Manufacturer hardware certificate"
    ),
}


def _list(visit: Visit) -> Mapping[str, Any]:
    found = visit.call("cloudhsmv2", "DescribeClusters", NextToken=visit.query.get("after"))
    changing = any(is_changing(cluster["State"]) for cluster in found["Clusters"])
    return {"clusters": found["Clusters"], "after": found.get("NextToken"), "changing": changing}


def _show_create_form(visit: Visit) -> Mapping[str, Any]:
    subnets = visit.call("ec2", "DescribeSubnets")["Subnets"]
    defaults = [subnet for subnet in subnets if subnet["DefaultForAz"]]
    if visit.form:
        chosen = visit.form.get("subnet", [])
    else:
        chosen = [subnet["SubnetId"] for subnet in defaults]

    vpc = defaults[0]["VpcId"] if defaults else ""
    types = {each.value: each.value == CREATABLE for each in HsmType}
    source = visit.query.get("backup", "")
    return {"subnets": subnets, "vpc": vpc, "chosen": chosen, "types": types, "source": source}


def _create(visit: Visit) -> Done:
    tags = None
    if name := visit.field("name"):
        tags = [{"Key": "Name", "Value": name}]

    output = visit.call(
        "cloudhsmv2",
        "CreateCluster",
        HsmType=visit.field("type"),
        Mode=visit.field("mode"),
        SubnetIds=visit.form.get("subnet", []),
        SourceBackupId=visit.field("source"),
        BackupRetentionPolicy={"Type": "DAYS", "Value": visit.field("days")},
        TagList=tags,
    )
    cluster = output["Cluster"]["ClusterId"]
    return Done(f"You created {cluster}.", f"/clusters/{cluster}")


def _show(visit: Visit) -> Mapping[str, Any]:
    cluster = visit.describe()
    states = [cluster["State"], *(hsm["State"] for hsm in cluster["Hsms"])]
    # AWS notices the activation a little later.
    activated = "INITIALIZED" in states and any(each.activated for each in visit.homes.devices(cluster["ClusterId"]))
    stores = visible_key_stores(visit).values()

    return {
        "cluster": cluster,
        "stores": [store for store in stores if store.get("CloudHsmClusterId") == cluster["ClusterId"]],
        "other_type": _other_type(visit, cluster),
        "files": [(name, file.description) for name, file in _FILES.items() if name in cluster["Certificates"]],
        "changing": activated or any(map(is_changing, states)),
    }


def _other_type(visit: Visit, cluster: Mapping[str, Any]) -> str:
    """Return the HSM type that a cluster can change to: the newer one, or the old one for a day; or empty."""
    if cluster["State"] != "ACTIVE":
        return ""
    if cluster["HsmType"] != CREATABLE:
        return CREATABLE
    if cluster.get("HsmTypeRollbackExpiration", 0) > visit.api.clock():
        return HsmType.HSM1_MEDIUM.value
    return ""


def _activate(visit: Visit) -> Done:
    """Set the first admin's password, as ``cluster activate`` does."""
    login = visit.connect(visit.describe()["ClusterId"])
    with closing(login.cluster):
        if visit.secret("password") != visit.secret("again"):
            raise AwsError("ValidationException", "The two passwords differ.")
        login.hsm.activate(visit.secret("password"))
    return Done("Log in as admin to create users.", f"/clusters/{visit.path_params['cluster']}/users")


def _set_retention(visit: Visit) -> Done:
    policy = {"Type": "DAYS", "Value": visit.field("days")}
    visit.call("cloudhsmv2", "ModifyCluster", ClusterId=visit.path_params["cluster"], BackupRetentionPolicy=policy)
    return Done(f"Backups are kept for {policy['Value']} days.")


def _certificate(visit: Visit) -> Response:
    cluster = visit.describe()
    name = visit.path_params["name"]
    if name not in _FILES or name not in cluster["Certificates"]:
        raise AwsError("CloudHsmResourceNotFoundException", "The cluster has no such certificate.", 404)
    return download(f"{cluster['ClusterId']}_{_FILES[name].name}", cluster["Certificates"][name])


_FORMS: Mapping[str, Form] = {
    "create-hsm": cloudhsm_form("CreateHsm", "You created {Hsm[HsmId]}.", ClusterId="cluster", AvailabilityZone="zone"),
    "delete-hsm": cloudhsm_form("DeleteHsm", "You deleted {hsm}.", ClusterId="cluster", HsmId="hsm"),
    "initialize": cloudhsm_form(
        "InitializeCluster",
        "You uploaded both certificates.",
        ClusterId="cluster",
        SignedCert="signed",
        TrustAnchor="anchor",
    ),
    "activate": _activate,
    "keep": _set_retention,
    "change-type": cloudhsm_form("ModifyCluster", "You chose {type}.", ClusterId="cluster", HsmType="type"),
    "delete": cloudhsm_form("DeleteCluster", "You deleted {cluster}.", "/", ClusterId="cluster"),
    **TAG_FORMS,
}

PAGES = (
    Page("/", "clusters.html", _list),
    Page("/create", "create.html", _show_create_form, {"create": _create}),
    Page("/clusters/{cluster}", "cluster.html", _show, _FORMS),
    Page("/clusters/{cluster}/certificates/{name}", "", _certificate),
)
