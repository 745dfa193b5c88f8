"""Every new cluster is strict, keeps its mode, and is easy to make lenient."""

import json
import re
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cli.commands.aws.first_cluster import make_ready
from bridge.cluster.identifiers import devices
from bridge.store.disk.layout import home_strictness
from support.aws.customer import Customer
from support.aws.served import Served
from support.cli.command import ADMIN, ALICE, Cli
from support.cli.stock import PASSWORD

NEW_KEY = "key generate-symmetric aes --key-length-bytes 32 --label first"
REFUSED_BY_AWS = f"{NEW_KEY} --attributes token=true"
ACCEPTED = "accept.token-attribute = Our script needs it\n"


@pytest.fixture
def cli(tmp_path: Path) -> Cli:
    return Cli(tmp_path / "new", {**ALICE, **ADMIN, "HSMBRIDGE_BACKUP_PASSPHRASE": "a long passphrase"})


def shape(home: Path) -> tuple[str, int]:
    return home_strictness(home).word, len(devices(home))


def report(cli: Cli) -> dict:
    return json.loads(cli.run("report --json").stdout)["data"]


def succeed(cli: Cli, line: str, **variables: str) -> str:
    result = cli.run(line, **variables)
    assert result.exit_code == 0, result.output
    return result.stdout


@pytest.mark.parametrize(
    ("command", "variable", "expected"),
    [
        ("init", "", ("on", 2)),
        ("init --unactivated", "", ("on", 2)),
        ("init --hsms 1", "", ("on", 1)),
        ("init --aws-limits", "", ("limits", 2)),
        ("init --as-aws", "limits", ("limits", 2)),
        ("init --as-aws=false", "", ("off", 1)),
        ("init --as-aws false", "true", ("off", 1)),
        ("init", "false", ("off", 1)),
        ("cluster create", "", ("on", 2)),
        ("cluster create", "false", ("off", 2)),
    ],
)
def test_mode_and_size_of_a_new_home(cli, command, variable, expected):
    succeed(cli, command, HSMBRIDGE_AS_AWS=variable)
    assert shape(cli.home) == expected


def test_mistyped_mode_creates_nothing(cli):
    assert "not 'flase'" in cli.run("init --as-aws=flase").stderr
    assert not cli.home.exists()


def test_the_command_in_a_refusal_allows_the_call(cli):
    succeed(cli, "init")
    elsewhere = Cli(cli.home.with_name("other"), cli.environment)
    message = elsewhere.refused(f"{REFUSED_BY_AWS} --home {cli.home}", HSMBRIDGE_AS_AWS="false")
    assert "Leave it out: a key is persistent" in message

    (remedy,) = re.findall("`hsmbridge (strict .*?)`", message)
    assert succeed(elsewhere, remedy).endswith(": off\n")
    cli.ok(REFUSED_BY_AWS)
    assert report(cli)["verdict"] == "fails"

    succeed(cli, "strict on")
    cli.refused(REFUSED_BY_AWS)


def test_strict_needs_a_home(cli):
    result = cli.run("strict off")
    assert result.exit_code == 1
    assert "There is no HSM in" in result.stderr
    assert not cli.home.exists()


def test_strict_covers_the_whole_home_or_one_cluster(cli):
    make_ready(cli.home)
    (cluster,) = cli.home.glob("clusters/*")
    assert shape(cluster) == ("on", 2)

    assert succeed(cli, f"strict limits --cluster-id {cluster.name}") == f"{cluster.name}: limits\n"
    assert succeed(cli, "strict") == f"{cluster.name}: limits\nAWS's API: on\n"
    assert succeed(cli, "strict off") == f"{cluster.name}: off\nAWS's API: off\n"


def test_cluster_of_one_hsm_works_with_awss_switch(cli):
    next_steps = succeed(cli, "init --hsms 1")
    (remedy,) = re.findall("`hsmbridge (configure .*?)`", cli.refused(NEW_KEY))
    assert remedy in next_steps
    succeed(cli, remedy)
    cli.ok(NEW_KEY)


def test_own_tools_work_and_are_only_notes(cli, stock, tmp_path):
    succeed(cli, "init")
    passwords = {"HSMBRIDGE_SOURCE_PASSWORD": PASSWORD, "HSMBRIDGE_KEYSTORE_PASSWORD": "store-password"}
    succeed(cli, f"import {stock / 'several.p12'} --keystore {tmp_path / 'keys.p12'}", **passwords)
    succeed(cli, "keys")
    for encoding in ("pkcs11-provider-pem", "masked-object"):
        rsa = "attr.label=rsa attr.class=private-key"
        cli.ok(f"key generate-file --encoding {encoding} --path {tmp_path / encoding} --filter {rsa}")
    cli.ok(f"cluster backup {tmp_path / 'backup'}")
    cli.ok(f"cluster clone {tmp_path / 'clone'}")
    cli.ok(f"cluster restore --home {tmp_path / 'restored'} {tmp_path / 'backup'}")

    found = report(cli)
    assert found["verdict"] == "passes"
    assert {"backup-by-order", "import-private-keys", "own-options"} <= {note["row"] for note in found["notes"]}
    for name in ("clone", "restored"):
        assert shape(tmp_path / name) == ("on", 2)
        assert "rsa" in succeed(cli, f"keys --home {tmp_path / name}")


def test_hsm1_is_created_with_a_note(cli):
    succeed(cli, "init --hsm-type hsm1.medium")
    cli.ok(NEW_KEY)

    found = report(cli)
    assert found["verdict"] == "passes"
    assert "hsm1-new" in {note["row"] for note in found["notes"]}


@pytest.mark.parametrize("is_container", [False, True])
def test_home_follows_the_findings_of_its_file(cli, tmp_path, is_container):
    file = tmp_path / "hsmbridge.properties"
    file.write_text(f"user.alice = {ALICE['HSM_PASSWORD']}\n{ACCEPTED}expect.quorum-of-zero = A negative test\n")
    if is_container:
        make_ready(cli.home, properties=str(file))
    else:
        succeed(cli, f"init --properties {file}")
    succeed(cli, "report --clear")

    cli.ok(REFUSED_BY_AWS)
    cli.refused(f"{NEW_KEY} --use-key-quorum-value 0 --manage-key-quorum-value 0")

    found = report(cli)
    assert found["verdict"] == "passes"
    assert [(each["row"], each["reason"]) for each in found["accepted"]] == [("token-attribute", "Our script needs it")]
    assert [each["row"] for each in found["expected"]] == ["quorum-of-zero"]


@pytest.mark.parametrize(("before", "expected"), [(None, "on"), ("init", "on"), ("init --as-aws=false", "off")])
def test_api_gives_its_mode_to_its_clusters(cli, before, expected):
    if before:
        succeed(cli, before)
    succeed(cli, "aws add-user first")

    with closing(Customer(cli.home)) as customer:
        cluster = customer.active_cluster()
        assert home_strictness(customer.home(cluster)).word == expected

        # Its last HSM goes, and the next one comes from the backup.
        (hsm,) = customer.described(cluster)["Hsms"]
        customer.cloudhsm.delete_hsm(ClusterId=cluster, HsmId=hsm["HsmId"])
        customer.add_hsm(cluster)
        assert home_strictness(customer.home(cluster)).word == expected


@pytest.mark.programs
@pytest.mark.parametrize(("made", "variable", "kept"), [("true", "false", "on"), ("false", "true", "off")])
def test_variable_of_a_terminal_changes_no_existing_home(cli, made, variable, kept):
    succeed(cli, f"init --as-aws={made}")
    succeed(cli, "aws add-user first")

    with Served(cli.home, HSMBRIDGE_AS_AWS=variable) as server:
        assert server.start(HSMBRIDGE_AS_AWS=variable) == server.variables
        assert "The strict mode is on." in server.run("--status")

    assert re.findall(r": (\w+)", succeed(cli, "strict")) == [kept, kept]
