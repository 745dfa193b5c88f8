"""``key replicate`` and ``user replicate``: logins and cluster names. tests/engine has the rules of masked objects."""

import os
import shutil
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from bridge.cli.session.login_file import kept_login, write_login
from bridge.cluster import Cluster
from bridge.engine.model.profiles import HsmType
from bridge.production.collection import collect
from bridge.store import create_home, read_audit
from cli.cloudhsm_cli.shapes import user
from cli.quorum_steps import PASSWORD, approvers, new_token
from support.cli.command import ADMIN, ALICE, Cli
from support.cli.dialogue import Dialogue, dialogue
from support.cli.pseudo_terminal import converse
from support.server.daemon import Daemon, serving, short_home
from support.users import PASSWORDS

TO = "--source-cluster-id one --destination-cluster-id two"
NEW_KEY = "key generate-symmetric aes --label k --key-length-bytes 32"
KEY = f"key replicate --filter attr.label=k {TO}"
NEW_USER = "user create --username carol --role crypto-user --password carols-password"
USER = f"user replicate --username carol --role crypto-user {TO}"
PIN = f"alice:{ALICE['HSM_PASSWORD']}"


def clusters(**homes: Path) -> dict[str, str]:
    return {"HSMBRIDGE_CLUSTERS": os.pathsep.join(f"{name}={home}" for name, home in homes.items())}


@pytest.fixture
def both(home: Path, clone_home: Path) -> dict[str, str]:
    return clusters(one=home, two=clone_home)


@pytest.fixture
def cli(tmp_path: Path, both: dict[str, str]) -> Cli:
    return Cli(tmp_path / "none", ALICE | ADMIN | both)


@pytest.fixture(autouse=True)
def key(cli: Cli) -> Any:
    """A key in cluster one, where carol is a user too."""
    cli.ok(f"{NEW_USER} --cluster-id one")
    return cli.ok(f"{NEW_KEY} --attributes extractable=false --share-crypto-users bob --cluster-id one")["key"]


def test_key_is_copied_to_the_destination(cli, key):
    result = cli.ok(KEY)
    copy = {**key, "key-reference": result["key"]["key-reference"]}
    assert list(result.items()) == [("key", copy), ("message", "Successfully replicated key")]
    assert cli.ok("key list --verbose --cluster-id two")["matched_keys"] == [copy]


def test_the_strict_mode_needs_a_login_for_the_destination(cli):
    strict = {"HSMBRIDGE_AS_AWS": "true"}
    assert "(one-login-for-two, documented)" in cli.refused(USER, **strict)

    admin = f"admin:{PASSWORDS['admin'].decode()}"
    assert cli.ok(USER, DESTINATION_CLOUDHSM_ROLE="admin", DESTINATION_CLOUDHSM_PIN=admin, **strict)


def test_a_variable_of_another_program_is_no_login_for_the_destination(cli):
    assert "one-login-for-two" in cli.refused(USER, HSMBRIDGE_AS_AWS="true", DESTINATION_BUCKET="releases")


def test_user_is_copied_to_the_destination(cli):
    assert cli.ok(USER) == {"user": user("carol"), "message": "Successfully replicated user"}
    assert cli.ok("key list --cluster-id two", CLOUDHSM_PIN="carol:carols-password")


def test_admin_may_log_in_on_either_side(cli):
    assert cli.ok(KEY, CLOUDHSM_ROLE="admin")["key"]["key-info"]["key-owners"][0]["username"] == "alice"
    cli.ok("key delete --filter attr.label=k --cluster-id two")
    cli.ok(KEY, DESTINATION_CLOUDHSM_ROLE="admin", DESTINATION_CLOUDHSM_PIN=f"admin:{PASSWORDS['admin'].decode()}")


def test_destination_may_have_its_own_password(cli):
    cli.ok("user change-password --username alice --role crypto-user --password other-password --cluster-id two")
    assert cli.refused(KEY).startswith("Cluster two: Wrong password")
    assert "DESTINATION_CLOUDHSM_PIN must be a user" in cli.usage_error(KEY, DESTINATION_CLOUDHSM_PIN="alice")
    cli.ok(KEY, DESTINATION_CLOUDHSM_PIN="alice:other-password")


def test_each_cluster_gets_only_its_own_kept_login(home, clone_home, both):
    cli = Cli(home, both)
    write_login(home / "env.sh", ALICE)
    assert "The destination has no kept login: set DESTINATION_CLOUDHSM_ROLE" in cli.usage_error(KEY)
    assert cli.ok(KEY, DESTINATION_CLOUDHSM_ROLE="crypto-user", DESTINATION_CLOUDHSM_PIN=PIN)

    write_login(clone_home / "env.sh", ALICE | {"HSM_PASSWORD": "an-old-password"})
    assert f"came from {clone_home / 'env.sh'}, and is not tried again" in cli.refused(KEY)
    assert kept_login(home) == ALICE


def test_terminal_asks_once_for_both_logins(home, both):
    answers = [("Crypto user:", "alice"), ("Password of crypto user alice:", ALICE["HSM_PASSWORD"])]
    code, shown = converse(home, both, KEY.split(), answers)
    assert code == 0
    assert "Successfully replicated key" in shown
    assert ALICE["HSM_PASSWORD"] not in shown


def test_approval_goes_to_the_destination(cli, clone_home, both, tmp_path):
    cli.ok(f"user create --username officer1 --role admin --password {PASSWORD} --cluster-id two")
    with approvers(clone_home, tmp_path, "admin", "officer1", environment=both | ADMIN) as (admin, _):
        value = "quorum token-sign set-quorum-value --value 2 --service"
        admin.done(f"{value} quorum")
        admin.done(f"{value} user --approval {new_token(admin, tmp_path, 'quorum', 'admin', 'officer1')}")
        assert "Quorum approval is required" in admin.refused(USER)
        admin.done(f"{USER} --approval {new_token(admin, tmp_path, 'user', 'admin', 'officer1')}")


@pytest.mark.parametrize("command", [KEY, USER], ids=["key", "user"])
def test_other_clusters_are_refused_before_any_login(home, tmp_path, command):
    create_home(tmp_path / "stranger", admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"])
    cli = Cli(home, clusters(one=home, two=tmp_path / "stranger", none=tmp_path / "none", same=home / "."))
    for destination, why in {
        "two": "Clusters one and two are not clones: one must be made from a backup of the other, or both from one",
        "same": "the same home: name the home of each in HSMBRIDGE_CLUSTERS",
        "none": "There is no HSM in",
        "three": "There is no cluster 'three'",
    }.items():
        assert why in cli.refused(command.replace("two", destination))
    cli.usage_error(command.removesuffix(" --destination-cluster-id two"))
    assert "--cluster-id does not apply" in cli.usage_error(f"{command} --cluster-id one")


def test_daemon_resolves_the_cluster_names(cli, tmp_path):
    with short_home(tmp_path / "home") as one:
        both = clusters(one=one, two=Path(shutil.move(tmp_path / "clone", tmp_path / "two")))
        remote = Cli(tmp_path / "none", {**ALICE, **ADMIN, "HSMBRIDGE_ENDPOINT": f"unix:{one / 'engine.sock'}"})
        assert "engine.sock" in remote.refused(KEY)
        with serving(Daemon(one, **both)):
            copy = remote.ok(KEY)["key"]
            assert cli.ok("key list --verbose --cluster-id two", **both)["matched_keys"] == [copy]
            assert "same home" in remote.refused(KEY.replace("two", "one"))
            assert "'three'" in remote.refused(KEY.replace("two", "three"))
            remote.ok(USER)


@pytest.mark.parametrize(("side", "other_pin"), [("home", "DESTINATION_CLOUDHSM_PIN"), ("clone", "CLOUDHSM_PIN")])
def test_interactive_session_is_one_side(both, tmp_path, side, other_pin):
    with dialogue(tmp_path / side, {**both, other_pin: PIN}) as cli:
        assert "No user is logged in to this session" in cli.refused(KEY)
        cli.done(f"login --username alice --role crypto-user --password {ALICE['HSM_PASSWORD']}")
        cli.done(KEY)
        assert cli.done("key list")["total_key_count"] == 1


def test_interactive_session_on_a_third_cluster_is_neither_side(both, tmp_path):
    create_home(tmp_path / "third", admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"])
    with dialogue(tmp_path / "third", {**both, "CLOUDHSM_PIN": PIN}) as cli:
        cli.done(KEY)


def test_interactive_session_has_a_login_for_each_cluster(both, home):
    login = f"login --username alice --role crypto-user --password {ALICE['HSM_PASSWORD']}"
    with dialogue(home, {**both, "HSMBRIDGE_AS_AWS": "true"}) as cli:
        cli.done(f"{login} --cluster-id two")
        assert "No user is logged in" in cli.refused("key list")
        assert "(enforcement-without-login" in cli.refused("cluster mtls get-enforcement")
        cli.done("cluster mtls get-enforcement --cluster-id two")
        assert "There is no cluster 'three'" in cli.refused("user list --cluster-id three")


def test_interactive_session_replicates_with_its_two_logins(both, home):
    with dialogue(home, both) as cli:
        replicate_with_two_logins(cli)


def test_interactive_session_replicates_between_the_clusters_of_a_daemon(home, clone_home, tmp_path):
    with short_home(home) as one, serving(Daemon(one, **clusters(one=one, two=clone_home))) as daemon:
        endpoint = {"HSMBRIDGE_ENDPOINT": f"unix:{daemon.socket}"}
        with dialogue(tmp_path / "none", endpoint) as cli:
            replicate_with_two_logins(cli)


def test_at_a_daemon_the_variables_log_in_unless_a_login_has_named_a_cluster(home, clone_home, tmp_path):
    with short_home(home) as one, serving(Daemon(one, **clusters(one=one, two=clone_home))) as daemon:
        variables = {"HSMBRIDGE_ENDPOINT": f"unix:{daemon.socket}", "CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": PIN}
        with dialogue(tmp_path / "none", variables) as cli:
            cli.done(f"login --username admin --role admin --password {ADMIN['HSMBRIDGE_ADMIN_PASSWORD']}")
            assert cli.done(KEY)


def replicate_with_two_logins(cli: Dialogue) -> None:
    login = f"login --username alice --role crypto-user --password {ALICE['HSM_PASSWORD']}"
    cli.done(login)
    cli.done(f"{login} --cluster-id two")
    assert cli.done("key list --cluster-id one")["total_key_count"] == 1
    assert cli.done("key list --cluster-id two")["total_key_count"] == 0

    cli.done(KEY)
    assert cli.done("key list --cluster-id two")["total_key_count"] == 1


def test_a_login_from_variables_ends_with_the_replication(both, home):
    with dialogue(home, {**both, "DESTINATION_CLOUDHSM_PIN": PIN}) as cli:
        cli.done(f"login --username alice --role crypto-user --password {ALICE['HSM_PASSWORD']}")
        cli.done(KEY)
        assert "No user is logged in" in cli.refused("key list --cluster-id two")


def test_no_password_is_shown_or_logged(cli, home, clone_home):
    shown = "".join(cli.run(command).output for command in (USER, KEY, KEY))
    shown += repr([*read_audit(home), *read_audit(clone_home)])
    assert not [password for password in (*PASSWORDS.values(), b"carols-password") if password.decode() in shown]


def test_another_version_at_the_destination_is_not_replaced(cli):
    cli.ok(KEY)
    cli.ok("key set-attribute --filter attr.label=k --name label --value other --cluster-id two")
    assert "The destination has that key already" in cli.refused(KEY)

    cli.ok("user create --username carol --role crypto-user --password another-password --cluster-id two")
    assert "already" in cli.refused(USER)


def test_user_is_not_replicated_to_an_hsm1(cli, clone_home):
    with closing(Cluster(clone_home)) as clone, clone.first().transaction(local=True) as transaction:
        transaction.put(replace(clone.settings, hsm_type=HsmType.HSM1_MEDIUM))
    pin = f"admin:{PASSWORDS['admin'].decode()}"
    logins = {"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": pin}
    logins |= {f"DESTINATION_{name}": value for name, value in logins.items()}
    assert cli.refused(USER, HSMBRIDGE_AS_AWS="true", **logins).startswith("User replicate failed on 1 of 1")

    assert cli.ok(USER)["user"]["username"] == "carol"
    assert {use.outcome for use in collect(clone_home) if use.name == "replicate-user-to-hsm1"} == {"refused", ""}
