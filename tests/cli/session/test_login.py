"""How a command logs in and connects."""

import pytest

from bridge.engine import Session
from support.cli.command import ADMIN, ALICE, BOB, answer, refusal, run
from support.cli.pseudo_terminal import converse
from support.engine.samples import new_aes
from support.users import PASSWORDS, set_old_password

PIN = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"alice:{PASSWORDS['alice'].decode()}"}
LIST = ("key", "list")


@pytest.fixture
def key(session: Session) -> None:
    """A key of alice."""
    new_aes(session, TOKEN=True)


@pytest.mark.parametrize(
    "environment",
    [
        PIN,
        {"CLOUDHSM_PIN": PIN["CLOUDHSM_PIN"]},
        {**PIN, "CLOUDHSM_PIN": PIN["CLOUDHSM_PIN"].replace("alice:", "ALICE:")},
        {**PIN, **BOB},
        ALICE,
        {**ALICE, "CLOUDHSM_ROLE": "crypto-user"},
        {**{name: f"{value}\r\n" for name, value in ALICE.items()}, "CLOUDHSM_ROLE": "crypto-user\r"},
    ],
)
def test_login_comes_from_the_variables(home, key, environment):
    assert answer(run(home, environment, *LIST))["total_key_count"] == 1


def test_an_old_password_may_hold_colons(home, hsm):
    set_old_password(hsm, b"pass:with:colons")
    assert answer(run(home, {"CLOUDHSM_PIN": "alice:pass:with:colons"}, *LIST))["total_key_count"] == 0


def test_an_admin_may_use_the_same_variables(home):
    admin = {"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": f"admin:{PASSWORDS['admin'].decode()}"}
    new = {"HSMBRIDGE_NEW_PASSWORD": "alice's new one"}
    arguments = ["user", "change-password", "--username", "alice", "--role", "crypto-user"]
    assert answer(run(home, {**admin, **new}, *arguments)) == {"username": "alice", "role": "crypto-user"}
    assert answer(run(home, {"CLOUDHSM_PIN": "alice:alice's new one"}, *LIST))["total_key_count"] == 0


def test_crypto_user_can_change_only_the_own_password(home):
    arguments = ["user", "change-password", "--role", "crypto-user", "--password", "a new password", "--username"]
    assert "Only an admin" in refusal(run(home, PIN, *arguments, "bob"))
    assert answer(run(home, PIN, *arguments, "alice"))
    assert answer(run(home, {"CLOUDHSM_PIN": "alice:a new password"}, *LIST))


@pytest.mark.parametrize(
    ("environment", "why"),
    [
        ({"CLOUDHSM_PIN": "alice"}, "a colon"),
        ({"CLOUDHSM_PIN": ":secret-password"}, "a colon"),
        ({**PIN, "CLOUDHSM_ROLE": "officer"}, "CLOUDHSM_ROLE must be admin or crypto-user"),
        ({}, "HSM_USER is not set"),
        ({"CLOUDHSM_ROLE": "admin"}, "HSMBRIDGE_ADMIN_PASSWORD is not set"),
    ],
)
def test_missing_or_malformed_variable_is_a_usage_error(home, environment, why):
    result = run(home, environment, *LIST)
    assert result.exit_code == 2
    assert result.stdout == ""
    assert why in result.stderr
    assert "secret-password" not in result.output


def test_a_terminal_asks_for_the_login(home):
    answers = [("Crypto user: ", "alice"), ("Password of crypto user alice: ", PASSWORDS["alice"].decode())]

    code, shown = converse(home, {}, ["keys"], answers)

    assert code == 0, shown


def test_single_login_only_checks_the_password(home):
    one = ["login", "--username", "Alice", "--role", "crypto-user"]
    assert answer(run(home, ALICE, *one)) == {"username": "alice", "role": "crypto-user"}
    assert answer(run(home, {}, *one, "--password", PASSWORDS["alice"].decode()))
    assert "Wrong password" in refusal(run(home, {}, *one, "--password", "wrong-password"))
    assert run(home, BOB, *one).exit_code == 2
    assert answer(run(home, ADMIN, "login", "--username", "admin", "--role", "admin"))["role"] == "admin"
    assert "logs in and out by itself" in refusal(run(home, ALICE, "logout"))


@pytest.mark.parametrize(
    "arguments",
    [["--endpoint", "unix:/s", "--home", "x"], ["--endpoint", "h:1", "--cluster-id", "c"], ["--client-key", "k"]],
)
def test_contradicting_connection_options_are_usage_errors(home, arguments):
    assert run(home, ALICE, *LIST, *arguments).exit_code == 2


@pytest.mark.parametrize("command", [LIST, ["configure"], ["configure", "remove-cluster"]])
def test_empty_cluster_id_is_refused(home, command):
    refused = run(home, ALICE, *command, "--cluster-id", "")
    assert refused.exit_code == 2
    assert "'--cluster-id': it is empty" in refused.stderr
