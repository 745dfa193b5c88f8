"""``hsmbridge aws`` like production: in strict mode, and with a first cluster of a given shape or a twin."""

import json
import os
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from unittest.mock import patch

import boto3
import pytest
from facts import doors
from facts.fact import Door, facts_of

from aws.container.remote import TEST_KEY, login_variables, sign
from bridge.aws.cloudhsm import AT_ONCE, REALISTIC, Homes
from bridge.aws.cloudhsm.ready_cluster import Users, begin_cluster, finish_cluster
from bridge.aws.core.records import Records
from bridge.aws.http.server_files import DATABASE, aws_folder
from bridge.cli.commands.aws.first_cluster import make_ready
from bridge.cli.commands.aws.model import save_first_cluster
from bridge.cli.session.login_file import read_login
from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import HsmError, Role, Session
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.strict_mode import Strictness
from bridge.production.collection import collect
from bridge.production.report import report_of
from bridge.store.disk.layout import home_strictness
from bridge.store.home.stored_counts import read_uses
from bridge.twin.plan import plan_of
from support.aws.container import Container
from support.aws.customer import services_of_server
from support.aws.served import Served
from support.cli.command import process, run

pytestmark = pytest.mark.programs

USERS = {"users": [{"username": "payments", "role": "crypto-user"}]}
KEYS = {
    "matched_keys": [
        {
            "key-info": {"key-owners": [{"username": "payments"}]},
            "attributes": {"label": "orders", "key-type": "aes", "class": "secret-key", "key-length-bytes": 32},
        }
    ]
}


def twin_in(folder: Path) -> Path:
    twin = folder / "twin"
    twin.mkdir()
    for name, data in (("users.json", USERS), ("keys.json", KEYS)):
        (twin / name).write_text(json.dumps({"error_code": 0, "data": data}))
    return twin


def files_of(home: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in home.rglob("*") if file.is_file()}


@pytest.fixture(scope="module")
def strict(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Container]:
    """A container with limits and a twin in FIPS mode, all by variables."""
    folder = tmp_path_factory.mktemp("strict")
    variables = {"HSMBRIDGE_AS_AWS": "limits", "HSMBRIDGE_MODE": "FIPS\r", "HSMBRIDGE_TWIN": f"{twin_in(folder)}\r"}
    with Container(folder / "home", "--test-credentials", **variables) as server:
        yield server


def test_first_cluster_is_active_at_once_with_the_requested_shape(strict, tmp_path):
    (cluster,) = strict.client("cloudhsmv2", region="us-east-1").describe_clusters()["Clusters"]
    assert cluster["State"] == "ACTIVE"
    assert cluster["Mode"] == "FIPS"
    assert cluster["HsmType"] == "hsm2m.medium"
    hsms = sorted((hsm["State"], hsm["AvailabilityZone"][-1]) for hsm in cluster["Hsms"])
    assert hsms == [("ACTIVE", "a"), ("ACTIVE", "b")]
    assert not read_uses(strict.home / "aws") + read_uses(strict.home / "clusters" / cluster["ClusterId"])
    remote = login_variables(strict)
    assert remote["HSM_USER"] == "payments"
    assert '"orders"' in run(tmp_path, remote, "key", "list").stdout
    status = strict.run("--status")
    assert "The strict mode is limits." in status
    assert "take as long as with AWS" in status


def test_report_covers_the_cluster_and_the_api(strict, tmp_path):
    remote = login_variables(strict)
    sign(tmp_path, remote)
    boto3.client("kms", "us-east-1", endpoint_url=strict.url, **TEST_KEY).list_keys()
    strict.run("move-clock", "1s")
    report = json.loads(strict.run_here("report", "--json"))["data"]

    assert report["verdict"] == "passes"
    assert report["tested"] == [{"hsm-type": "hsm2m.medium", "mode": "FIPS"}]
    assert {"operation": "sign", "key": "EC secp256r1", "count": 1} in report["operations"]
    assert {"test-login", "clock"} <= {note["row"] for note in report["notes"]}
    assert "1 sign EC secp256r1" in strict.run_here("report")
    assert Observation("policy-at-once", "admin") not in read_uses(strict.home / "aws")


def test_only_an_explicit_option_changes_the_strict_mode(strict):
    (cluster,) = strict.home.glob("clusters/*")
    assert strict.start("--as-aws")["AWS_ENDPOINT_URL_KMS"] == strict.url, "a stricter one will do"
    refused = process(strict.home, {}, "aws", "--as-aws=false")
    assert refused.returncode == 1
    assert "A server with another strict mode runs already" in refused.stderr

    for options, expected in (([], "limits"), (["--as-aws=false"], "off"), ([], "off"), (["--as-aws"], "on")):
        strict.run("--stop")
        strict.start(*options)
        assert home_strictness(cluster).word == expected
        assert f"The strict mode is {expected}." in strict.run("--status")


@pytest.mark.parametrize(("as_aws", "delays"), [(Strictness.ON, AT_ONCE), (Strictness.LIMITS, REALISTIC)])
def test_limits_add_delays_except_for_the_first_cluster(tmp_path, as_aws, delays, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_AS_AWS", as_aws)
    with services_of_server(tmp_path) as services:
        clusters = services["cloudhsmv2"]
        clusters.daemons = None
        plan = plan_of(hsms=2)
        cluster = begin_cluster(clusters, 1, plan)
        finish_cluster(clusters, 1, cluster, Users(b"admin-password", "alice", b"alice-password"), plan)
        assert clusters.delays == delays
        assert len(clusters.homes.devices(cluster)) == 2


def test_first_cluster_can_have_the_retired_type_and_exceed_the_hsm_quota(tmp_path):
    make_ready(tmp_path, hsm_type="hsm1.medium", hsms=7)
    homes = Homes(tmp_path)
    (cluster,) = homes.all()
    settings = [(hsm.settings.hsm_type, hsm.settings.mode) for hsm in homes.devices(cluster)]
    assert settings == [("hsm1.medium", "fips")] * 7


@pytest.mark.parametrize(
    ("variables", "options", "message"),
    [
        ({}, ("--mode", "fipps"), "'fipps'"),
        ({"HSMBRIDGE_HSM_TYPE": "hsm1.medium"}, ("--mode", "NON_FIPS"), "hsm1.medium"),
        ({"HSMBRIDGE_HSMS": "29"}, (), "not 29"),
        ({"HSMBRIDGE_AS_AWS": "ture"}, (), "HSMBRIDGE_AS_AWS is true, limits or false, not 'ture'"),
        ({"HSM_PASSWORD": "short"}, (), "A password has"),
        ({}, ("--twin", "cut.json"), "cut.json, line 1"),
        ({}, ("--twin", "absent.json"), "absent.json cannot be read"),
    ],
)
def test_invalid_option_creates_nothing(tmp_path, monkeypatch, variables, options, message):
    monkeypatch.chdir(tmp_path)
    Path("cut.json").write_text(json.dumps(KEYS)[:50])
    result = run(tmp_path / "home", variables, "aws", "--ready", *options)
    assert result.exit_code == 1, result.stderr
    assert message in result.stderr
    assert not (tmp_path / "home").exists()


def test_shape_options_require_ready(tmp_path):
    result = run(tmp_path, {}, "aws", "--mode", "FIPS")
    assert result.exit_code == 2
    assert "require --ready" in result.stderr
    assert run(tmp_path, {"HSMBRIDGE_MODE": "FIPS"}, "aws", "--status").exit_code == 3


def test_restart_with_another_shape_is_refused(tmp_path):
    home = tmp_path / "home"
    twin = twin_in(tmp_path)
    make_ready(home, [str(twin)], mode="FIPS")
    before = files_of(home)
    make_ready(home)
    make_ready(home, hsms=2)
    (twin / "users.json").write_text(json.dumps({"data": USERS, "error_code": 0}, indent=2))
    make_ready(home, [str(twin)], mode="fips", hsm_type="hsm2m.medium")
    for files, options, message in (
        ([], {"mode": "NON_FIPS"}, "with --mode fips, not non-fips"),
        ([], {"hsms": 1}, "with --hsms 2, not 1"),
        ([], {"hsm_type": "hsm1.medium"}, "with --hsm-type hsm2m.medium, not hsm1.medium"),
        ([str(twin)], {}, "with --mode fips, not non-fips"),
        ([str(twin / "users.json")], {"mode": "FIPS"}, "with --twin of content"),
    ):
        with pytest.raises(HsmError, match=message):
            make_ready(home, files, **options)
    assert files_of(home) == before


def test_volume_whose_twin_has_no_mode_starts_with_the_mode_that_it_has(tmp_path):
    file = tmp_path / "cluster.json"
    file.write_text('{"Clusters": [{"HsmType": "hsm2m.medium"}]}')
    make_ready(tmp_path / "home", [str(file)], mode="NON_FIPS")  # as version 0.4.0 assumed
    before = files_of(tmp_path / "home")

    make_ready(tmp_path / "home", [str(file)])

    assert files_of(tmp_path / "home") == before


def test_volume_of_an_older_image_has_the_default_shape(tmp_path):
    home = tmp_path / "home"
    make_ready(home)
    with closing(Records(aws_folder(home) / DATABASE)) as records:
        save_first_cluster(records, {"cluster": Homes(home).all().pop(), "ready": True})
    make_ready(home, mode="NON_FIPS", hsm_type="hsm2m.medium", hsms=1)
    with pytest.raises(HsmError, match="was created without --twin"):
        make_ready(home, [str(twin_in(tmp_path))])


def test_shape_is_refused_for_a_cluster_that_ready_did_not_create(home):
    with pytest.raises(HsmError, match="was created without --mode"):
        make_ready(home, mode="FIPS")


@pytest.mark.parametrize(
    ("owner", "name"), [(Homes, "create"), (Homes, "write_identity"), (Session, "create_user"), (hsm_lifecycle, "add")]
)
def test_killed_start_is_redone_with_the_next_options(tmp_path, owner, name):
    home = tmp_path / "home"
    twin = [str(twin_in(tmp_path))]
    with pytest.raises(KeyboardInterrupt), patch.object(owner, name, side_effect=KeyboardInterrupt):
        make_ready(home, twin, hsms=2)
    make_ready(home, twin, mode="FIPS", hsms=3)
    (first,) = home.glob("clusters/*")
    login = read_login(first / "env.sh")
    with closing(Cluster(first)) as cluster:
        session = cluster.open_session()
        session.login(Role.CRYPTO_USER, "payments", login["HSM_PASSWORD"].encode())
        assert len(cluster.all()) == 3
        assert session.settings.mode == "fips"
        assert len(session.find({})) == 1


def test_facts_hold_in_strict_mode(tmp_path_factory):
    facts = facts_of(Door.AWS)
    with Served(tmp_path_factory.mktemp("facts") / "home") as served:
        with served.environment():
            environment = {**os.environ, "AWS_ENDPOINT_URL": served.url, "AWS_DEFAULT_REGION": "us-east-1"}
        printed = doors.aws(sys.executable, environment, "fact-").run([fact.name for fact in facts], 60)
    assert {fact.name: printed[fact.name] for fact in facts if not fact.holds(printed[fact.name], False)} == {}
    report = report_of(collect(served.home))
    assert report["refused"] == []
    assert report["may-be-refused"] == []
    assert report["notes"] == []
