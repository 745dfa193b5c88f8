"""The report names a script that does not wait for a cluster or an HSM, and no script that does."""

from collections.abc import Iterator
from typing import Any

import pytest

from aws.strict import recording
from bridge.aws.cloudhsm import REALISTIC
from bridge.aws.core.names import CONFIGURE_AGENT
from bridge.engine import HsmError
from bridge.engine.findings.strict_mode import Strictness
from bridge.production.collection import collect
from bridge.store.disk.layout import set_strictness
from support.aws.account import REGION, code_of
from support.aws.customer import ADMIN_PASSWORD, NEW, Authority, Customer, activate, add_alice, session_in
from support.aws.served import Served
from support.cli.command import process, run
from support.waiting import until

WAITING = {"cluster-at-once", "hsm-at-once", "deleted-hsm-at-once", "users-while-hsm-starts"}


class Script:
    """Takes the steps of a cluster's life, each without a look at the cluster."""

    def __init__(self, customer: Customer) -> None:
        self.customer = customer
        self.api = customer.cloudhsm
        self.ec2 = customer.client("ec2")
        self.cluster = ""
        self.hsms: list[str] = []

    def findings(self) -> set[tuple[str, str]]:
        return {(use.name, use.detail) for use in collect(self.customer.folder) if use.name in WAITING}

    def look(self) -> dict[str, Any]:
        return self.customer.described(self.cluster)

    def create_cluster(self) -> None:
        self.vpc = self.ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
        self.subnet = self.ec2.create_subnet(VpcId=self.vpc, CidrBlock="10.0.1.0/24")["Subnet"]["SubnetId"]
        self.cluster = self.customer.new_cluster(SubnetIds=[self.subnet])

    def create_hsm(self) -> None:
        self.hsms.append(self.api.create_hsm(ClusterId=self.cluster, AvailabilityZone=f"{REGION}a")["Hsm"]["HsmId"])

    def initialize(self) -> None:
        self.customer.initialize(self.cluster)

    def activate(self) -> None:
        activate(self.customer.home(self.cluster))

    def add_user(self) -> None:
        add_alice(self.customer.home(self.cluster))

    def log_in(self) -> None:
        with session_in(self.customer.home(self.cluster), "alice") as session:
            assert session.logged_in

    def delete_hsms(self) -> None:
        while self.hsms:
            self.api.delete_hsm(ClusterId=self.cluster, HsmId=self.hsms.pop())

    def delete_cluster(self) -> None:
        self.api.delete_cluster(ClusterId=self.cluster)

    def delete_subnet(self) -> None:
        self.ec2.delete_subnet(SubnetId=self.subnet)

    def delete_vpc(self) -> None:
        self.ec2.delete_vpc(VpcId=self.vpc)

    def run(self, steps: str) -> None:
        for step in steps.split():
            getattr(self, step)()
            self.customer.api.run_due_tasks()  # as the server's timer does


@pytest.fixture
def script(customer: Customer) -> Iterator[Script]:
    made = Script(customer)
    with recording(customer):
        yield made


CREATED = "create_cluster look create_hsm look"
INITIALIZED = f"{CREATED} initialize look"
ACTIVE = f"{INITIALIZED} activate look"
EMPTY = f"{ACTIVE} add_user delete_hsms look"

HASTY = [
    ("create_cluster", "create_hsm", ("cluster-at-once", "CreateHsm")),
    ("create_cluster", "delete_cluster", ("cluster-at-once", "DeleteCluster")),
    ("create_cluster look create_hsm", "delete_hsms", ("hsm-at-once", "DeleteHsm")),
    (f"{CREATED} delete_hsms", "create_hsm", ("deleted-hsm-at-once", "CreateHsm")),
    (f"{CREATED} delete_hsms", "delete_cluster", ("deleted-hsm-at-once", "DeleteCluster")),
    (f"{CREATED} delete_hsms", "delete_subnet", ("deleted-hsm-at-once", "DeleteSubnet")),
    (f"{CREATED} initialize", "activate", ("cluster-at-once", "cluster activate")),
    (f"{CREATED} initialize", "delete_hsms", ("cluster-at-once", "DeleteHsm")),
    (f"{INITIALIZED} activate", "create_hsm", ("cluster-at-once", "CreateHsm")),
    (f"{ACTIVE} create_hsm", "add_user", ("users-while-hsm-starts", "a new user")),
    (f"{ACTIVE} add_user create_hsm", "log_in", ("hsm-at-once", "login")),
    (f"{EMPTY} create_hsm", "log_in", ("hsm-at-once", "login")),
    ("create_cluster look delete_cluster delete_subnet", "delete_vpc", ("cluster-at-once", "DeleteVpc")),
]


@pytest.mark.parametrize(("before", "step", "finding"), HASTY)
def test_step_without_waiting_is_named(script, before, step, finding):
    script.run(before)
    assert script.findings() == set()

    script.run(step)
    assert script.findings() == {finding}


@pytest.mark.parametrize(("before", "step"), [case[:2] for case in HASTY])
def test_step_after_waiting_is_not_named(script, before, step):
    script.run(f"{before} look {step}")
    assert script.findings() == set()


def test_users_can_be_added_right_after_the_activation(script):
    script.run(f"{INITIALIZED} activate add_user log_in")
    assert script.findings() == set()


def test_sleeping_as_long_as_aws_needs_is_waiting(script):
    script.run("create_cluster")
    script.customer.clock.move(REALISTIC.create_cluster)
    script.run("create_hsm look initialize look activate")
    script.customer.clock.move(REALISTIC.activate)
    script.run("create_hsm")
    assert run(script.customer.folder, {}, "aws", "move-clock", "6m").exit_code == 0
    script.run("add_user")
    assert script.findings() == set()


@pytest.mark.parametrize(
    ("filters", "findings"),
    [
        ({}, set()),
        ({"states": ["CREATE_IN_PROGRESS"]}, set()),
        ({"clusterIds": ["cluster-22222222222"]}, {("cluster-at-once", "CreateHsm")}),
    ],
)
def test_only_a_list_that_could_have_the_cluster_counts(script, filters, findings):
    script.run("create_cluster")
    script.api.describe_clusters(Filters=filters)
    script.run("create_hsm")
    assert script.findings() == findings


def test_configure_tool_does_not_wait(script):
    script.run("create_cluster look create_hsm")
    tool = script.customer.client("cloudhsmv2")
    tool.meta.events.register_first(
        "before-send", lambda request, **_: request.headers.update({"User-Agent": CONFIGURE_AGENT})
    )
    tool.describe_clusters()
    script.run("delete_hsms")
    assert script.findings() == {("hsm-at-once", "configure --cluster-id"), ("hsm-at-once", "DeleteHsm")}


def test_seeing_an_hsm_in_progress_is_not_waiting(script, monkeypatch):
    script.run(ACTIVE)
    monkeypatch.setattr(script.customer.hsm, "delays", REALISTIC)
    script.run("create_hsm look add_user")
    assert script.findings() == {("users-while-hsm-starts", "a new user")}


def test_limits_refuse_a_new_user_until_the_hsm_was_seen(script):
    script.run(f"{ACTIVE} create_hsm")
    set_strictness(script.customer.home(script.cluster), Strictness.LIMITS)
    with pytest.raises(HsmError, match="users-while-hsm-starts"):
        script.add_user()
    script.run("look add_user log_in")
    assert list((script.customer.folder / "aws/unseen").iterdir()) == []


def test_migration_needs_waiting(script):
    script.run(ACTIVE)
    script.customer.make_old(script.cluster)
    script.api.modify_cluster(ClusterId=script.cluster, HsmType="hsm2m.medium")
    script.customer.api.run_due_tasks()
    script.run("add_user create_hsm")
    assert script.findings() == {("cluster-at-once", "a new user"), ("cluster-at-once", "CreateHsm")}


def test_cluster_with_the_most_hsms_does_not_migrate(script, monkeypatch):
    script.run(f"{ACTIVE} create_hsm look")
    script.customer.make_old(script.cluster)
    monkeypatch.setattr("bridge.aws.cloudhsm.clusters.MAX_HSMS", 2)
    migration = {"ClusterId": script.cluster, "HsmType": "hsm2m.medium"}
    assert code_of(script.api.modify_cluster, **migration) == "CloudHsmInvalidRequestException"


def test_cluster_keeps_its_vpc_but_not_an_empty_subnet(script):
    script.run("create_cluster look delete_subnet")
    zone = {"ClusterId": script.cluster, "AvailabilityZone": f"{REGION}a"}
    assert code_of(script.api.create_hsm, **zone) == "CloudHsmResourceNotFoundException"
    assert code_of(script.ec2.delete_vpc, VpcId=script.vpc) == "DependencyViolation"


@pytest.mark.programs
def test_clients_over_tls_are_named_and_do_not_find_a_deleted_hsm(tmp_path, tmp_path_factory):
    authority = Authority()
    ca = tmp_path / "customerCA.crt"
    ca.write_text(authority.certificate)
    # The path of a cluster's socket must be short.
    with Served(tmp_path_factory.mktemp("tls") / "home") as served:
        api = served.client("cloudhsmv2")
        named = {"ClusterId": api.create_cluster(**NEW)["Cluster"]["ClusterId"]}
        api.describe_clusters()
        api.create_hsm(**named, AvailabilityZone=f"{REGION}a")
        (cluster,) = api.describe_clusters()["Clusters"]
        (first,) = cluster["Hsms"]
        signed = authority.sign(cluster["Certificates"]["ClusterCsr"])
        api.initialize_cluster(**named, SignedCert=signed, TrustAnchor=authority.certificate)

        options = ["--cluster-id", named["ClusterId"], "--endpoint", served.url, "--region", REGION]
        configured = process(tmp_path, served.variables, "configure", *options, "--config", tmp_path / "jce.cfg")
        assert configured.returncode == 0, configured.stderr
        door = ["--endpoint", f"{first['EniIp']}:2223", "--hsm-ca-cert", str(ca)]
        activated = run(tmp_path, {}, "cluster", "activate", "--password", ADMIN_PASSWORD.decode(), *door)
        assert activated.exit_code == 0, activated.output
        assert {use[:2] for use in collect(served.home) if use.name in WAITING} == {
            ("cluster-at-once", "cluster activate")
        }

        api.describe_clusters()
        api.create_hsm(**named, AvailabilityZone=f"{REGION}a")
        api.describe_clusters()
        api.delete_hsm(**named, HsmId=first["HsmId"])
        api.describe_clusters()
        until(lambda: run(tmp_path, {}, "user", "list", *door).exit_code, "the deleted HSM no longer answers")
