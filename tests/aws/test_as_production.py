"""``hsmbridge aws`` as production is: strict, and with a first cluster of a given shape or a twin."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest
from cli.command import process, run
from facts import doors
from facts.fact import Door, facts_of

from aws.container import Container
from aws.served import Served
from bridge.aws.cloudhsm import AT_ONCE, REALISTIC, CloudHsm, Homes
from bridge.aws.cloudhsm.ready_cluster import Users, begin_cluster, finish_cluster
from bridge.aws.cloudtrail import TrailFile
from bridge.aws.records import Records
from bridge.aws.server import Options, create_services
from bridge.aws.server_files import DATABASE, aws_folder
from bridge.cli.aws_variables import FIRST_CLUSTER
from bridge.cli.first_cluster import make_ready
from bridge.cli.login_file import read_login
from bridge.cluster import Cluster, members
from bridge.engine import HsmError, Role
from bridge.engine.strictness import Strictness
from bridge.production.report import collect, report_of
from bridge.production.twin import plan_of
from bridge.store.home import home_strictness
from bridge.store.use_counts import Use, read_uses

USERS = {"users": [{"username": "payments", "role": "crypto-user"}]}
KEYS = {
    "matched_keys": [
        {
            "key-info": {"key-owners": [{"username": "payments"}]},
            "attributes": {"label": "orders", "key-type": "aes", "class": "secret-key", "key-length-bytes": 32},
        }
    ]
}
SIGN = """
hsmbridge key generate-asymmetric-pair ec --curve secp256r1 --public-label new --private-label signer \\
    --private-attributes sign=true
hsmbridge crypto sign ecdsa --key-filter attr.label=signer --hash-function sha256 --data aGVsbG8=
"""


def twin_in(folder: Path) -> Path:
    (twin := folder / "twin").mkdir()
    for name, data in (("users.json", USERS), ("keys.json", KEYS)):
        (twin / name).write_text(json.dumps({"error_code": 0, "data": data}))
    return twin


def files_of(home: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in home.rglob("*") if file.is_file()}


@pytest.fixture(scope="module")
def strict(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Container]:
    """A container with limits and a twin in FIPS mode, all by variables."""
    folder = tmp_path_factory.mktemp("strict")
    given = {"HSMBRIDGE_AS_AWS": "limits", "HSMBRIDGE_MODE": "FIPS\r", "HSMBRIDGE_TWIN": f"{twin_in(folder)}\r"}
    made = Container(folder / "home", "--test-credentials", **given)
    yield made
    made.run("--stop")


def test_the_cluster_is_there_at_once_and_as_asked(strict: Container) -> None:
    (cluster,) = strict.client("cloudhsmv2", region="us-east-1").describe_clusters()["Clusters"]
    assert (cluster["State"], cluster["Mode"], cluster["HsmType"]) == ("ACTIVE", "FIPS", "hsm2m.medium")
    assert sorted((hsm["State"], hsm["AvailabilityZone"][-1]) for hsm in cluster["Hsms"]) == [
        ("ACTIVE", "a"),
        ("ACTIVE", "b"),
    ]
    assert not read_uses(strict.home / "aws") + read_uses(strict.home / "clusters" / cluster["ClusterId"])
    printed = strict.elsewhere('echo "$HSM_USER"; hsmbridge key list')
    assert printed.startswith("payments\n")
    assert '"orders"' in printed
    status = strict.run("--status")
    assert "It is strict, and so are its clusters, with AWS's limits." in status
    assert "take as long as with AWS" in status


def test_the_report_has_the_cluster_and_the_api(strict: Container) -> None:
    strict.elsewhere(f'{SIGN}\naws kms list-keys --endpoint-url "$AWS_ENDPOINT_URL_KMS"')
    strict.run("move-clock", "1s")
    report = strict.run_here("report")
    assert [word for word in ("test-login", "clock", "sign") if word not in report] == []
    assert Use("policy-at-once", "admin") not in read_uses(strict.home / "aws")


def test_clusters_are_as_strict_as_the_last_start(strict: Container) -> None:
    (cluster,) = strict.home.glob("clusters/*")
    assert home_strictness(cluster) is Strictness.LIMITS
    assert strict.start("--as-aws")["AWS_ENDPOINT_URL_KMS"] == strict.url, "a stricter one will do"
    strict.run("--stop")
    strict.start()
    assert (home_strictness(cluster), "strict" in strict.run("--status")) == (Strictness.OFF, False)
    refused = process(strict.home, {}, "aws", "--as-aws")
    assert (refused.returncode, refused.stdout) == (1, "")
    assert "A less strict server runs already" in refused.stderr


@pytest.mark.parametrize(("as_aws", "delays"), [(Strictness.ON, AT_ONCE), (Strictness.LIMITS, REALISTIC)])
def test_limits_bring_the_delays_but_not_for_a_ready_cluster(tmp_path: Path, as_aws: Strictness, delays: Any) -> None:
    with closing(Records(aws_folder(tmp_path) / DATABASE)) as records, closing(TrailFile(tmp_path / "trail")) as trail:
        offered = create_services(tmp_path, records, trail, Options(as_aws=as_aws))
        clusters = offered["cloudhsmv2"]
        assert isinstance(clusters, CloudHsm)
        clusters.daemons, plan = None, plan_of(hsms=2)
        cluster = begin_cluster(clusters, 1, plan)
        finish_cluster(clusters, 1, cluster, Users(b"admin-password", "alice", b"alice-password"), plan)
        assert (clusters.delays, len(clusters.homes.devices(cluster))) == (delays, 2)
        for each in offered.values():
            each.close()


def test_the_old_type_and_more_hsms_than_an_account_has(tmp_path: Path) -> None:
    make_ready(tmp_path, hsm_type="hsm1.medium", hsms=7)
    (cluster,) = (homes := Homes(tmp_path)).all()
    assert [(hsm.settings.hsm_type, hsm.settings.mode) for hsm in homes.devices(cluster)] == [
        ("hsm1.medium", "fips")
    ] * 7


@pytest.mark.parametrize(
    ("variables", "options", "said"),
    [
        ({}, ("--mode", "fipps"), "'fipps'"),
        ({"HSMBRIDGE_HSM_TYPE": "hsm1.medium"}, ("--mode", "NON_FIPS"), "hsm1.medium"),
        ({"HSMBRIDGE_HSMS": "29"}, (), "not 29"),
        ({"HSMBRIDGE_AS_AWS": "ture"}, (), "not 'ture'"),
        ({"HSM_PASSWORD": "short"}, (), "A password has"),
        ({}, ("--twin", "cut.json"), "cut.json, line 1"),
        ({}, ("--twin", "absent.json"), "absent.json cannot be read"),
    ],
)
def test_a_mistake_makes_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, variables: dict[str, str], options: tuple[str, ...], said: str
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("cut.json").write_text(json.dumps(KEYS)[:50])
    result = run(tmp_path / "home", variables, "aws", "--ready", *options)
    assert (result.exit_code, said in result.stderr) == (1, True), result.stderr
    assert not (tmp_path / "home").exists()


def test_the_shape_goes_with_ready(tmp_path: Path) -> None:
    result = run(tmp_path, {}, "aws", "--mode", "FIPS")
    assert (result.exit_code, "require --ready" in result.stderr) == (2, True)
    assert run(tmp_path, {"HSMBRIDGE_MODE": "FIPS"}, "aws", "--status").exit_code == 3


def test_a_later_start_does_not_go_on_as_something_else(tmp_path: Path) -> None:
    home, twin = tmp_path / "home", twin_in(tmp_path)
    make_ready(home, [str(twin)], mode="FIPS")
    before = files_of(home)
    make_ready(home)
    make_ready(home, hsms=1, strict=True)
    (twin / "users.json").write_text(json.dumps({"data": USERS, "error_code": 0}, indent=2))
    make_ready(home, [str(twin)], mode="fips", hsm_type="hsm2m.medium")
    for files, options, said in (
        ([], {"mode": "NON_FIPS"}, "with --mode fips, not non-fips"),
        ([], {"hsms": 2}, "with --hsms 1, not 2"),
        ([], {"hsm_type": "hsm1.medium"}, "with --hsm-type hsm2m.medium, not hsm1.medium"),
        ([str(twin)], {}, "with --mode fips, not non-fips"),
        ([str(twin / "users.json")], {"mode": "FIPS"}, "with --twin of content"),
    ):
        with pytest.raises(HsmError, match=said):
            make_ready(home, files, **options)
    assert files_of(home) == before


def test_a_volume_of_an_older_image_has_the_plain_shape(tmp_path: Path) -> None:
    make_ready(home := tmp_path / "home")
    with closing(Records(aws_folder(home) / DATABASE)) as records:
        records.put(*FIRST_CLUSTER, {"cluster": Homes(home).all().pop(), "ready": True})
    make_ready(home, mode="NON_FIPS", hsm_type="hsm2m.medium", hsms=1)
    with pytest.raises(HsmError, match="was created without --twin"):
        make_ready(home, [str(twin_in(tmp_path))])


def test_a_cluster_that_ready_did_not_make_takes_no_shape(home: Path) -> None:
    with pytest.raises(HsmError, match="was created without --mode"):
        make_ready(home, mode="FIPS")


@pytest.mark.parametrize(("owner", "name"), [(Homes, "create"), (Homes, "write_identity"), (members, "add")])
def test_a_start_that_was_killed_is_redone_as_the_next_one_says(tmp_path: Path, owner: object, name: str) -> None:
    home, twin = tmp_path / "home", [str(twin_in(tmp_path))]
    with pytest.raises(KeyboardInterrupt), patch.object(owner, name, side_effect=KeyboardInterrupt):
        make_ready(home, twin, hsms=2)
    make_ready(home, twin, mode="FIPS")
    (first,) = home.glob("clusters/*")
    login = read_login(first / "env.sh")
    with closing(Cluster(first)) as cluster:
        session = cluster.open_session()
        session.login(Role.CRYPTO_USER, "payments", login["HSM_PASSWORD"].encode())
        assert (len(cluster.all()), session.settings.mode, len(session.find({}))) == (1, "fips", 1)


def test_the_facts_hold_in_the_strict_mode(tmp_path_factory: pytest.TempPathFactory) -> None:
    served, facts = Served(tmp_path_factory.mktemp("facts") / "home", "--as-aws"), facts_of(Door.AWS)
    try:
        with served.environment():
            environment = {**os.environ, "AWS_ENDPOINT_URL": served.url, "AWS_DEFAULT_REGION": "us-east-1"}
        seen = doors.aws(sys.executable, environment, "fact-").run([fact.name for fact in facts], 60)
    finally:
        served.run("--stop")
    assert {fact.name: seen[fact.name] for fact in facts if not fact.holds(seen[fact.name], False)} == {}
    report = report_of(collect(served.home))
    assert (report["refused"], report["may-be-refused"], report["notes"]) == ([], [], [])
