"""``hsmbridge aws control``: the requests of a test about a container's first cluster and AWS's resources."""

import json
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from aws.kms.calls import connect_store, decrypt, encrypt, new_key, refused
from aws.kms.key_store import PASSWORD, set_password
from bridge.aws.cloudhsm import Homes
from bridge.aws.first_state import FirstState
from bridge.aws.iam.identities import FIRST_REGION
from bridge.engine import Attribute, HsmError, MechanismType
from bridge.engine.findings.observations import DRILL, Observation
from bridge.production.collection import collect
from bridge.store.disk.layout import CUSTOMER_CA, IDENTITY
from support.aws.container import Container
from support.aws.customer import NEW, Customer, session_in
from support.cli.command import ADMIN, ALICE, clean_environment
from support.engine.samples import new_aes
from support.waiting import until

COMMAND = [sys.executable, "-m", "bridge.cli", "aws", "control"]


class Control:
    """The client of a running command."""

    def __init__(self, server: Container, process: subprocess.Popen[str]) -> None:
        self.server = server
        self.process = process
        self.cluster = json.loads(process.stdout.readline())["cluster"]
        self.home = server.home / "clusters" / self.cluster
        self.kms = server.client("kms", region=FIRST_REGION)
        self.cloudhsm = server.client("cloudhsmv2", region=FIRST_REGION)

    def send(self, line: str) -> dict[str, Any]:
        print(line, file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())

    def request(self, words: str) -> dict[str, Any]:
        return self.send(f"{self.cluster} {words}")

    def reset(self) -> None:
        assert self.request("reset") == {}

    def clusters(self) -> list[dict[str, Any]]:
        return self.cloudhsm.describe_clusters()["Clusters"]


@contextmanager
def controlled(server: Container, status: int = 0) -> Iterator[Control]:
    environment = clean_environment(server.home, {})
    with subprocess.Popen(COMMAND, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as child:
        yield Control(server, child)
    assert child.returncode == status


def run_without_requests(home: Path) -> subprocess.CompletedProcess[str]:
    environment = clean_environment(home, {})
    return subprocess.run(COMMAND, env=environment, input="", capture_output=True, text=True, check=False)


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Control]:
    home = tmp_path_factory.mktemp("control") / "home"
    with Container(home, "--hsms", "2", AWS_REGION=FIRST_REGION, **ADMIN, **ALICE) as server, controlled(server) as one:
        yield one


@pytest.fixture
def control(shared: Control) -> Control:
    shared.reset()
    return shared


def test_reset_removes_keys_and_faults_and_keeps_the_login(control):
    with session_in(control.home, "alice") as session:
        new_aes(session, TOKEN=True, LABEL="of a test")
        assert control.request("--fail all") == {}
        with pytest.raises(HsmError):
            new_aes(session)

        control.reset()

        assert session.find({}) == []
        assert new_aes(session)


def test_reset_removes_the_keys_aliases_and_faults_of_kms(control):
    key = new_key(control.kms)
    control.kms.create_alias(AliasName="alias/orders", TargetKeyId=key)
    blob = encrypt(control.kms, key)
    control.server.run("fault", "kms", "list-keys", "InvalidMarkerException")

    control.reset()

    assert control.kms.list_keys()["Keys"] == []
    with refused("AccessDeniedException"):
        decrypt(control.kms, blob)
    control.kms.create_alias(AliasName="alias/orders", TargetKeyId=new_key(control.kms))


def test_each_test_can_connect_a_key_store_to_the_first_cluster(control):
    for _ in range(2):
        set_password(control.home)
        store = control.kms.create_custom_key_store(
            CustomKeyStoreName="store",
            CloudHsmClusterId=control.cluster,
            TrustAnchorCertificate=(control.home / IDENTITY / CUSTOMER_CA).read_text(),
            KeyStorePassword=PASSWORD,
        )["CustomKeyStoreId"]
        assert connect_store(control.kms, store) == "CONNECTED"
        assert encrypt(control.kms, new_key(control.kms, Origin="AWS_CLOUDHSM", CustomKeyStoreId=store))

        control.reset()


def test_reset_undoes_the_changes_of_clusters_and_backups(control):
    clusters = control.clusters()
    backups = control.cloudhsm.describe_backups()["Backups"]
    zone = f"{FIRST_REGION}a"
    other = control.cloudhsm.create_cluster(**NEW)["Cluster"]["ClusterId"]
    control.cloudhsm.create_hsm(ClusterId=other, AvailabilityZone=zone)
    control.cloudhsm.tag_resource(ResourceId=control.cluster, TagList=[{"Key": "team", "Value": "blue"}])
    control.cloudhsm.delete_hsm(ClusterId=control.cluster, HsmId=clusters[0]["Hsms"][1]["HsmId"])
    control.cloudhsm.create_hsm(ClusterId=control.cluster, AvailabilityZone=zone)

    control.reset()

    assert control.clusters() == clusters
    assert control.cloudhsm.describe_backups()["Backups"] == backups
    assert list(control.home.parent.iterdir()) == [control.home]


def test_report_covers_the_time_before_a_reset(control):
    with session_in(control.home, "alice") as session:
        new_aes(session)
    control.kms.generate_random(NumberOfBytes=1)
    uses = collect(control.server.home)

    control.reset()

    assert {"generate", "KMS"} <= {use.name for use in uses}
    assert collect(control.server.home) == uses


@pytest.mark.parametrize("words", ["accept hkdf=why", "check fails test"])
def test_requests_that_would_outlast_the_test_are_refused(control, words):
    with session_in(control.home, "alice") as session:
        session.record_finding("hkdf")
    uses = collect(control.home)

    answer = control.request(words)

    assert "does not offer" in answer["error"]
    assert collect(control.home) == uses
    assert not list(control.home.rglob("accepted"))


def test_drill_replaces_the_hsms_and_reset_brings_them_back(control):
    clusters = control.clusters()
    with session_in(control.home, "alice") as session:
        answer = control.request("drill REPLACE_HSM")
        while "call" in answer:
            new_aes(session)
            answer = control.send("returned")
    assert answer["succeeded"] == 6
    assert control.clusters() != clusters

    control.reset()

    assert control.clusters() == clusters


def test_restart_ends_the_session_keys_and_reaches_the_report(control):
    with session_in(control.home, "alice") as session:
        key = session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
        answer = control.request("drill RESTART 10")
        while "call" in answer:
            assert key not in session.find({})
            answer = control.send("returned")

    assert answer["succeeded"] == 3
    assert collect(control.home)[Observation(DRILL, "restart")] == 1


def test_drill_reports_the_exception_of_its_program(control):
    assert control.request("drill THROTTLE") == {"call": True}

    assert control.send("threw out of paper") == {"error": "out of paper"}


@pytest.mark.parametrize(
    ("line", "error"),
    [("reset", "Begin each request with cluster-"), ("{} --bored", "No such option"), ("{} '", "quotation mark")],
)
def test_wrong_request_is_refused(control, line, error):
    assert error in control.send(line.format(control.cluster))["error"]


def test_second_command_is_refused_and_the_first_still_resets(control):
    with session_in(control.home, "alice") as session:
        second = run_without_requests(control.server.home)
        new_aes(session)
        control.reset()

        assert second.returncode == 1
        assert "Another `hsmbridge aws control` is running" in second.stderr
        assert session.find({}) == []


def test_killed_command_does_not_block_the_next(tmp_path):
    with Container(tmp_path / "home", AWS_REGION=FIRST_REGION) as server:
        with controlled(server, status=-signal.SIGKILL) as killed:
            killed.process.kill()

        with controlled(server) as control:
            control.reset()


def test_cluster_without_hsms_cannot_be_reset(tmp_path):
    with Container(tmp_path / "home", "--hsms=1", AWS_REGION=FIRST_REGION) as server, controlled(server) as control:
        (hsm,) = control.clusters()[0]["Hsms"]
        control.cloudhsm.delete_hsm(ClusterId=control.cluster, HsmId=hsm["HsmId"])
        until(lambda: not control.clusters()[0]["Hsms"], "the HSM is deleted")

        assert "its last HSM was deleted" in control.request("reset")["error"]


def test_home_without_a_first_cluster_is_refused(tmp_path):
    ran = run_without_requests(tmp_path / "home")

    assert ran.returncode == 1
    assert "hsmbridge aws --ready" in ran.stderr


def test_older_kms_key_comes_back_and_newer_material_is_destroyed(customer: Customer):
    kms = customer.client("kms")
    older = new_key(kms)
    blob = encrypt(kms, older)
    first = FirstState(customer.records, Homes(customer.folder), "")
    new_key(kms, "ECC_NIST_P256", "SIGN_VERIFY")
    kms.schedule_key_deletion(KeyId=older)

    first.restore()

    assert decrypt(kms, blob) == b"x"
    (hsm,) = customer.service.hsms.opened.values()
    assert len(hsm.session.find({})) == 1


def test_change_that_was_due_is_left_out_after_a_reset(customer: Customer, monkeypatch):
    first = FirstState(customer.records, Homes(customer.folder), "")
    cluster = customer.new_cluster()
    customer.cloudhsm.create_hsm(ClusterId=cluster, AvailabilityZone="eu-central-1a")
    take_lock = customer.hsm.homes.changes

    def after_a_reset():
        first.restore()
        return take_lock()

    monkeypatch.setattr(customer.hsm.homes, "changes", after_a_reset)

    assert customer.cloudhsm.describe_clusters()["Clusters"] == []
    assert not customer.home(cluster).exists()
