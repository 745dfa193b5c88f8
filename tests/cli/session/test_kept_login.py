"""Which commands use the login that ``init`` keeps."""

import subprocess

import pytest

from bridge.cli.session.login_file import kept_login, read_login, write_login
from support.cli.command import ADMIN, ALICE, Cli

KEYSTORE = "HSMBRIDGE_KEYSTORE_PASSWORD"


@pytest.fixture
def cli(tmp_path):
    """A terminal without variables, after ``init``."""
    terminal = Cli(tmp_path / "home", {})
    assert terminal.run("init --keep-login", **ALICE, **ADMIN).exit_code == 0
    return terminal


@pytest.mark.parametrize("variables", [{}, {"HSM_USER": "Alice"}])
def test_own_commands_use_it(cli, variables):
    assert cli.run("keys", **variables).stdout.startswith("Crypto user 'alice' sees no keys")


@pytest.mark.parametrize("line", ["key list", "user delete --username alice --role crypto-user"])
def test_the_commands_of_cloudhsm_cli_do_not(cli, line):
    assert "is not set" in cli.usage_error(line)


@pytest.mark.parametrize(
    "variables", [{"HSM_USER": "bob"}, {"HSM_PASSWORD": "of-somebody"}, {"CLOUDHSM_PIN": "bob:of-bob"}]
)
def test_it_is_not_mixed_with_half_of_another_login(cli, variables):
    assert "is not set" in cli.usage_error("keys", **variables)


def test_a_wrong_password_is_not_replaced(cli):
    assert "came from HSM_PASSWORD" in cli.run("keys", HSM_USER="alice", HSM_PASSWORD="mistyped").stderr


def test_a_refused_password_is_tried_once_and_comes_back_with_the_next_change(cli):
    file = cli.home / "env.sh"
    file.write_text(file.read_text().replace("export HSM_PASSWORD=", "export HSM_PASSWORD=old"))

    refusal = cli.run("keys").stderr
    assert f"came from {file}, and is not tried again" in refusal
    assert "sets the login" not in refusal
    assert "is not set" in cli.usage_error("keys")

    cli.ok("user change-password --username alice --role crypto-user", **ADMIN, HSMBRIDGE_NEW_PASSWORD="a-new-password")
    assert cli.run("keys").exit_code == 0


def add_line(home, line):
    with (home / "env.sh").open("a") as file:
        file.write(f"{line}\n")


@pytest.mark.parametrize("typed", ["secret ", "secret # costs $5", "se#cret", "'$ecret'\t", '"a; # b"'])
def test_a_typed_password_is_read_as_the_shell_reads_it(cli, typed):
    add_line(cli.home, f"export {KEYSTORE}={typed}")

    script = f'. "$0"; printf %s "${KEYSTORE}"'
    of_shell = subprocess.check_output(["/bin/sh", "-c", script, cli.home / "env.sh"], env={}, text=True)
    assert kept_login(cli.home)[KEYSTORE] == of_shell


@pytest.mark.parametrize("typed", ['"$SECRET"', "pa$word", '"$(cat secret)"', "$(cat secret)", "`secret`", "a; b"])
def test_a_password_that_needs_a_shell_is_not_used(cli, typed):
    add_line(cli.home, f"export HSM_PASSWORD={typed}")
    add_line(cli.home, f"export {KEYSTORE}={typed}")
    before = (cli.home / "env.sh").read_text()

    assert KEYSTORE not in kept_login(cli.home)
    assert "sets the login" in cli.usage_error("keys")
    assert (cli.home / "env.sh").read_text() == before


def test_a_written_password_may_have_the_signs_of_a_shell(tmp_path):
    password = 'it\'s "$HOME"; `a` # \\'
    write_login(tmp_path / "env.sh", {"HSM_PASSWORD": password}, {KEYSTORE: password})

    assert kept_login(tmp_path) == {"HSM_PASSWORD": password, KEYSTORE: password}


def test_a_kept_passphrase_opens_the_home(tmp_path):
    cli = Cli(tmp_path / "home", {})
    cli.run("init --keep-login", **ALICE, **ADMIN, HSMBRIDGE_PASSPHRASE="a long passphrase")
    assert "HSMBRIDGE_PASSPHRASE is not set" in cli.usage_error("keys")

    add_line(cli.home, "export HSMBRIDGE_PASSPHRASE='a long passphrase'")
    assert cli.run("keys").exit_code == 0


def test_the_random_password_of_keystores_does_not_replace_a_shells_own(cli):
    def after_loading(environment):
        script = f'. "$0"; printf %s "${KEYSTORE}"'
        return subprocess.check_output(["/bin/sh", "-euc", script, cli.home / "env.sh"], env=environment, text=True)

    assert after_loading({}) == read_login(cli.home / "env.sh")[KEYSTORE]
    assert len(after_loading({})) == 32
    assert after_loading({KEYSTORE: "the team's"}) == "the team's"
