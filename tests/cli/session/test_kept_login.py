"""Which commands use the login that ``init`` keeps."""

import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial

import pytest

from bridge.cli.cloudhsm_cli.login import SIGNED_FILE
from bridge.cli.session.login import kept_credentials
from bridge.cli.session.login_file import kept_login, read_login, write_login
from bridge.cluster import Cluster
from bridge.engine import Role, SessionRules
from bridge.engine.limits import MAX_FAILED_LOGINS
from bridge.store.home.stored_counts import read_uses
from support.cli.approving import sign_own, write_keys
from support.cli.command import ADMIN, ALICE, BOB, Cli
from support.cli.dialogue import dialogue
from support.cli.pseudo_terminal import converse
from support.engine.approvers import key_of, pem, signed
from support.server.daemon import Daemon, serving, short_home
from support.users import PASSWORDS

LOGIN = "login --username alice --role crypto-user"
NEW_BOB = f"user create --username bob --role crypto-user --password '{BOB['HSM_PASSWORD']}'"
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


def recorded_uses(home):
    return {use[:2] for use in read_uses(home)}


def test_the_commands_of_cloudhsm_cli_use_it_in_their_role_and_get_a_note(cli):
    cli.ok(NEW_BOB)
    cli.ok("key generate-symmetric aes --label k --key-length-bytes 32")
    cli.ok("key set-attribute --filter attr.label=k --name trusted --value true --as-admin")
    cli.ok("quorum token-sign list")
    cli.ok("cluster mtls get-enforcement")

    (key,) = cli.ok("key list --verbose")["matched_keys"]
    assert key["key-info"]["key-owners"][0]["username"] == "alice"
    assert ("own-options", "a login without CLOUDHSM_PIN") in recorded_uses(cli.home)
    assert cli.run("report --check").exit_code == 0


@pytest.mark.parametrize("variables", [BOB, {"CLOUDHSM_PIN": f"bob:{BOB['HSM_PASSWORD']}"}])
def test_a_given_login_wins(cli, variables):
    cli.ok(NEW_BOB)
    cli.ok("key generate-symmetric aes --label of-alice --key-length-bytes 32")

    assert cli.ok("key list", **variables)["total_key_count"] == 0


def test_a_role_alone_chooses_among_the_kept_users(cli):
    assert "Only an admin" in cli.refused(NEW_BOB, CLOUDHSM_ROLE="crypto-user")
    assert cli.ok(NEW_BOB, CLOUDHSM_ROLE="admin")["username"] == "bob"


def test_interactive_mode_uses_it_between_login_and_logout(cli):
    with dialogue(cli.home, {}) as session:
        assert "log in with `login --username NAME --role crypto-user`" in session.refused("key list")
        session.done(LOGIN)
        session.done("key list")
        session.done("logout")
        assert "No user is logged in" in session.refused("key list")
        session.done("login --username admin --role admin")

    assert ("own-options", "a login with the kept password") in recorded_uses(cli.home)


def test_login_gives_it_to_no_other_user(cli):
    assert "--password is not given" in cli.usage_error("login --username bob --role crypto-user")
    assert "Wrong password" in cli.refused(f"{LOGIN} --password mistyped")


def test_a_daemon_does_not_get_it(cli):
    with short_home(cli.home) as home, serving(Daemon(home)) as daemon:
        assert "HSM_USER is not set" in cli.usage_error(f"key list --endpoint unix:{daemon.socket}")


@pytest.mark.parametrize("line", ["keys", "key list"])
@pytest.mark.parametrize("variables", [{"HSM_USER": "bob"}, {"HSM_PASSWORD": "of-somebody"}])
def test_it_is_not_mixed_with_half_of_another_login(cli, line, variables):
    assert "is not set" in cli.usage_error(line, **variables)


def test_an_own_command_does_not_use_it_beside_the_pin_of_another_user(cli):
    assert "is not set" in cli.usage_error("keys", CLOUDHSM_PIN="bob:of-bob")


def test_a_wrong_password_is_not_replaced(cli):
    assert "came from HSM_PASSWORD" in cli.run("keys", HSM_USER="alice", HSM_PASSWORD="mistyped").stderr


def outdate_password(home):
    file = home / "env.sh"
    file.write_text(file.read_text().replace("export HSM_PASSWORD=", "export HSM_PASSWORD=old"))


def failures_of_alice(home):
    with closing(Cluster(home)) as cluster:
        return cluster.all()[0].user(Role.CRYPTO_USER, "alice").failures


@pytest.mark.parametrize("line", ["keys", "key list", LOGIN])
def test_a_refused_password_is_tried_once_and_comes_back_with_the_next_change(cli, line):
    outdate_password(cli.home)

    refusal = cli.run(line).output
    assert f"came from {cli.home / 'env.sh'}, and is not tried again" in refusal
    assert "sets the login" not in refusal
    cli.usage_error(line)
    assert failures_of_alice(cli.home) == 1

    cli.ok("user change-password --username alice --role crypto-user", HSMBRIDGE_NEW_PASSWORD="a-new-password")
    assert cli.run(line).exit_code == 0


def test_commands_side_by_side_try_an_old_password_once(cli):
    outdate_password(cli.home)
    login = kept_credentials(Role.CRYPTO_USER, cli.home)

    with closing(Cluster(cli.home)) as cluster, ThreadPoolExecutor(8) as pool:
        sessions = [cluster.open_session(SessionRules()) for _ in range(8)]
        attempts = [pool.submit(login.log_in, session) for session in sessions]
        messages = [str(attempt.exception()) for attempt in attempts]

    assert sum("was not tried, because another command" in message for message in messages) == 7
    assert failures_of_alice(cli.home) == 1


def test_it_does_not_get_the_last_attempt_before_a_lock(cli):
    for _ in range(MAX_FAILED_LOGINS - 1):
        cli.refused(f"{LOGIN} --password mistyped")

    assert "would lock the crypto-user 'alice': set HSM_PASSWORD and HSM_USER for one" in cli.refused("key list")

    cli.ok("key list", **ALICE)
    cli.ok("key list")


def test_a_user_with_a_second_factor_keeps_the_password_for_the_login_that_has_both(cli, tmp_path):
    key = key_of("alice")
    with closing(Cluster(cli.home)) as cluster:
        session = cluster.open_session(SessionRules())
        session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
        session.change_mfa(Role.CRYPTO_USER, "alice", PASSWORDS["alice"], pem(key), signed(key, session.mfa_token()))

    assert f"type `{LOGIN} mfa-token-sign --token FILE`" in cli.refused("key list")
    assert failures_of_alice(cli.home) == 0

    write_keys(tmp_path, "alice")
    token = tmp_path / "token.json"
    answers = [(f"{SIGNED_FILE}:", partial(sign_own, token, "alice"))]
    code, shown = converse(cli.home, {}, [*LOGIN.split(), "mfa-token-sign", "--token", str(token)], answers)
    assert code == 0, shown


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
    assert "cannot be used" in cli.usage_error("keys")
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
