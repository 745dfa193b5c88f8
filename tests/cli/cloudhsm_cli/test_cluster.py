"""``hsmbridge cluster create``, ``list``, ``add-hsm`` and the like, while a program uses the cluster."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from bridge.cluster import Cluster
from bridge.engine import ReturnCode, Session
from support.cli.command import ADMIN, ALICE, answer, refusal, run
from support.cli.dialogue import dialogue
from support.engine.samples import new_aes, refused
from support.users import log_in


@pytest.fixture
def program(home: Path) -> Iterator[Session]:
    """The session of a program that has the home open all the time."""
    with closing(Cluster(home)) as cluster:
        yield log_in(cluster, "alice")


def cluster(home: Path, *arguments: str) -> Any:
    return answer(run(home, {}, "cluster", *arguments))


def hsms(home: Path) -> list[dict[str, Any]]:
    listed: list[dict[str, Any]] = cluster(home, "list")["hsms"]
    return listed


def test_create_makes_several_hsms(tmp_path):
    made = answer(run(tmp_path / "home", {**ALICE, **ADMIN}, "cluster", "create", "--hsms", "3", "--mode", "fips"))
    assert made["home"] == str(tmp_path / "home")
    assert made["mode"] == "fips"
    assert [hsm["address"] for hsm in made["hsms"]] == ["127.0.1.1", "127.0.1.2", "127.0.1.3"]
    assert {(hsm["power"], hsm["keys"], hsm["users"]) for hsm in made["hsms"]} == {("on", 0, 3)}
    assert len({hsm["serial-number"] for hsm in made["hsms"]}) == 3
    assert hsms(tmp_path / "home") == made["hsms"]
    assert "is not empty" in refusal(run(tmp_path / "home", {**ALICE, **ADMIN}, "cluster", "create"))


def test_create_keeps_the_login_and_the_passphrase(tmp_path):
    new = {**ALICE, **ADMIN, "HSMBRIDGE_PASSPHRASE": "a passphrase"}
    made = answer(run(tmp_path / "none", new, "cluster", "create", "--home", str(tmp_path / "home"), "--keep-login"))
    assert made["login-file"] == str(tmp_path / "home" / "env.sh")
    assert len(made["hsms"]) == 2
    listing = ["cluster", "list", "--home", str(tmp_path / "home")]
    assert answer(run(tmp_path / "none", new, *listing))["hsms"] == made["hsms"]
    assert run(tmp_path / "none", {}, *listing).exit_code == 2


def test_an_unactivated_cluster_is_activated_everywhere(tmp_path):
    answer(run(tmp_path, {}, "cluster", "create", "--home", str(tmp_path / "home"), "--unactivated"))
    answer(run(tmp_path / "home", {"HSMBRIDGE_NEW_PASSWORD": "admins-password"}, "cluster", "activate"))
    (admin, _) = answer(run(tmp_path / "home", {}, "user", "list"))["users"]
    assert admin["role"] == "admin"
    assert admin["cluster-coverage"] == "full"


def test_a_home_becomes_a_cluster_while_a_program_uses_it(home, program):
    key = new_aes(program, TOKEN=True)
    (first,) = hsms(home)
    second = cluster(home, "add-hsm")["hsm"]
    assert second == {**second, "address": "127.0.1.2", "power": "on", "keys": 1, "users": first["users"]}
    assert hsms(home) == [first, second]
    assert program.find({}) == [key]

    cluster(home, "stop-hsm", first["hsm-id"])
    assert program.info(key).handle == key
    with refused(ReturnCode.FUNCTION_FAILED, "at least 2 HSMs"):
        new_aes(program, TOKEN=True)
    cluster(home, "add-hsm")
    new_aes(program, TOKEN=True)
    assert [(hsm["power"], hsm["keys"]) for hsm in hsms(home)] == [("off", 1), ("on", 2), ("on", 2)]
    assert cluster(home, "start-hsm", first["address"])["hsm"]["keys"] == 2

    cluster(home, "remove-hsm", second["hsm-id"])
    assert [hsm["address"] for hsm in hsms(home)] == ["127.0.1.1", "127.0.1.3"]
    assert len(program.find({})) == 2


def test_new_key_shows_that_an_hsm_lacks_it(home):
    cluster(home, "add-hsm")
    third = cluster(home, "add-hsm")["hsm"]["address"]
    answer(run(home, {}, "fault", "--hsm", third, "--full"))
    made = answer(run(home, ALICE, "key", "generate-symmetric", "aes", "--label", "k", "--key-length-bytes", "32"))
    assert made["key"]["key-info"]["cluster-coverage"] == "inconsistent"
    assert answer(run(home, ALICE, "keys", "--json"))["matched_keys"] == [made["key"]]


def test_last_hsm_cannot_be_removed(home):
    assert "only copy of its keys" in refusal(run(home, {}, "cluster", "remove-hsm", "127.0.1.1"))


def test_new_hsm_does_not_reuse_handles_of_a_removed_one(home, program):
    second = cluster(home, "add-hsm")["hsm"]["hsm-id"]
    keys = [new_aes(program, TOKEN=True) for _ in range(2)]
    program.destroy(keys[1])
    cluster(home, "remove-hsm", second)
    cluster(home, "add-hsm")
    keys += [new_aes(program, TOKEN=True) for _ in range(2)]
    assert len({*keys}) == 4


def test_new_hsm_gets_the_given_or_next_free_address(home):
    assert cluster(home, "add-hsm", "--address", "127.0.1.3")["hsm"]["address"] == "127.0.1.3"
    assert cluster(home, "add-hsm", "--address", "10.0.0.7")["hsm"]["address"] == "10.0.0.7"
    assert cluster(home, "add-hsm")["hsm"]["address"] == "127.0.1.4"
    assert "127.0.1.1" in refusal(run(home, {}, "cluster", "add-hsm", "--address", "127.0.1.1"))
    assert "not an IP address" in refusal(run(home, {}, "cluster", "add-hsm", "--address", "here"))
    assert "hsmbridge cluster list" in refusal(run(home, {}, "cluster", "stop-hsm", "127.0.1.9"))


def test_cluster_commands_need_a_folder_not_a_daemon(home):
    refused = refusal(run(home, {"HSMBRIDGE_ENDPOINT": "127.0.0.1:2223"}, "cluster", "list"))
    assert "--home" in refused
    assert answer(run(home, {"HSMBRIDGE_ENDPOINT": "127.0.0.1:2223"}, "cluster", "list", "--home", str(home)))


def test_cluster_commands_work_in_interactive_mode(home):
    with dialogue(home) as cli:
        assert cli.done("cluster add-hsm")["hsm"]["address"] == "127.0.1.2"
        assert len(cli.done("cluster list")["hsms"]) == 2
