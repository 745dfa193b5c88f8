"""``user`` and the second factor; test_tutorials has their usual use."""

import shlex
import stat
import subprocess
import time
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.engine import Role, Session, SessionRules
from cli.cloudhsm_cli.shapes import TOKEN_SIGN
from support.cli.approving import sign_own, write_keys
from support.cli.command import ADMIN, Cli
from support.cli.dialogue import dialogue
from support.engine.approvers import key_of, pem, register, signed
from support.users import PASSWORDS, log_in
from support.waiting import PATIENCE

ALICE = "--username alice --role crypto-user"
CREATE_CAROL = "user create --username Carol --role crypto-user --password carols-password"


def listed(cli: Cli, name: str) -> list[dict[str, object]]:
    return [user for user in cli.ok("user list")["users"] if user["username"] == name]


def test_list_shows_a_locked_account_until_it_gets_a_new_password(cli):
    for _ in range(5):
        cli.refused("key list", HSM_PASSWORD="wrong-password")
    assert listed(cli, "alice")[0]["locked"] == "true"
    changed = cli.ok("user change-password --username Alice --role crypto-user", HSMBRIDGE_NEW_PASSWORD="a new one")
    assert changed == {"username": "alice", "role": "crypto-user"}
    assert listed(cli, "alice")[0]["locked"] == "false"
    assert cli.ok("key list", HSM_PASSWORD="a new one")


def test_saved_login_gets_the_new_password(tmp_path):
    cli = Cli(tmp_path / "home", ADMIN)
    file = tmp_path / "home/env.sh"
    assert cli.run("init --keep-login", HSM_USER="Alice", HSM_PASSWORD="alice's first").exit_code == 0
    before = file.read_text()
    cli.ok(CREATE_CAROL)
    cli.ok("user change-password --username carol --role crypto-user --password another-one")
    assert file.read_text() == before

    passwords = {ALICE: "it's $new", "--username admin --role admin": 'the "admin\'s" new one'}
    for user, password in passwords.items():
        result = cli.run(f"user change-password {user} --password {shlex.quote(password)}")
        assert result.stderr.startswith(f"hsmbridge: {file} has the new password now.")
    script = f'. {file}; printf "%s\\n" "$HSM_PASSWORD" "$HSMBRIDGE_ADMIN_PASSWORD"'
    assert subprocess.check_output(["/bin/sh", "-ec", script], text=True).splitlines() == [*passwords.values()]
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    assert len(file.read_text().splitlines()) == len(before.splitlines())


def test_hsm_info_needs_no_login(home):
    (hsm,) = Cli(home, {}).ok("cluster hsm-info")["hsms"]
    versions = [f"{part}-version-{level}" for part in ("hardware", "firmware") for level in ("major", "minor")]
    assert list(hsm) == [
        "vendor",
        "model",
        "serial-number",
        *versions,
        "firmware-build-number",
        "firmware-id",
        "fips-state",
    ]


def test_script_names_the_signed_files_on_its_next_lines(home, tmp_path):
    public = write_keys(tmp_path, "alice")
    token = tmp_path / "mfa.json"
    signed_token = tmp_path / "signed.json"
    password = PASSWORDS["alice"].decode()
    login = f"login {ALICE} --password {password}"
    change = f"user change-mfa token-sign {ALICE}"
    with dialogue(home) as cli:
        cli.done(login)
        cli.send(f"{change} --change-password {password} --token {token}")
        wait_for(token)
        sign_own(token, "alice")
        cli.done(f"\n{public}")
        cli.done("logout")
        cli.refused(login)

        token.unlink()
        cli.send(f"{login} mfa-token-sign --token {token}")
        wait_for(token)
        sign_own(token.rename(signed_token), "alice")
        cli.done(str(signed_token))
        cli.done(f"{change} --deregister")
        cli.done("logout")
        cli.done(login)


def wait_for(path: Path) -> None:
    deadline = time.monotonic() + PATIENCE
    while not (path.exists() and path.read_text().endswith("}\n")):
        assert time.monotonic() < deadline, f"{path} was not written"
        time.sleep(0.01)


@pytest.mark.parametrize("options", ["", "--deregister --token t"])
def test_change_mfa_needs_either_token_or_deregister(cli, options):
    cli.usage_error(f"user change-mfa token-sign {ALICE} {options}")


def local_admin(cluster: Cluster, hsm: int) -> Session:
    session = cluster.reachable_hsms()[hsm].open_session(SessionRules(local=True))
    session.login(Role.ADMIN, "admin", PASSWORDS["admin"])
    return session


def create_at_one_hsm(home: Path, hsm: int, role: Role) -> None:
    with closing(Cluster(home)) as cluster:
        local_admin(cluster, hsm).create_user(role, "carol", b"carols-password")


def carols(cli: Cli) -> list[tuple[object, object]]:
    return sorted((user["role"], user["cluster-coverage"]) for user in listed(cli, "carol"))


@pytest.mark.parametrize(("added", "coverage"), [(1, "full"), (2, "inconsistent")])
def test_user_with_different_roles_on_two_hsms_is_repaired(cli, added, coverage):
    for _ in range(added):
        cli.ok("cluster add-hsm")
    create_at_one_hsm(cli.home, 0, Role.CRYPTO_USER)
    create_at_one_hsm(cli.home, 1, Role.ADMIN)
    assert carols(cli) == [("inconsistent", coverage)]
    for role in ("admin", "crypto-user"):
        cli.ok(f"user delete --username carol --role {role}")
    cli.ok(CREATE_CAROL)
    assert carols(cli) == [("crypto-user", "full")]


def test_name_with_both_roles_on_one_hsm_is_two_users(cli):
    cli.ok("cluster add-hsm")
    cli.ok(CREATE_CAROL)
    create_at_one_hsm(cli.home, 1, Role.ADMIN)
    assert carols(cli) == [("admin", "inconsistent"), ("crypto-user", "full")]


@pytest.mark.parametrize(
    ("command", "keeps_key"),
    [
        ("change-password", True),
        ("change-password --deregister-mfa", True),
        ("change-password --deregister-quorum false", True),
        ("change-password --deregister-quorum", False),
        ("change-password --deregister-mfa true --deregister-quorum true", False),
        ("change-mfa token-sign --deregister", True),
        ("change-mfa token-sign --deregister --change-quorum", False),
        ("change-mfa token-sign --deregister --change-password new-password", True),
        ("change-mfa token-sign --deregister --change-password new-password --change-quorum", False),
    ],
)
def test_approver_key_is_removed_only_on_request(cli, command, keeps_key):
    with closing(Cluster(cli.home)) as cluster:
        register(log_in(cluster, "alice"), "alice")
    cli.ok(f"user {command} {ALICE}", HSMBRIDGE_NEW_PASSWORD="new-password")
    assert listed(cli, "alice")[0]["quorum"] == ([TOKEN_SIGN] if keeps_key else [])
    assert cli.run("key list").exit_code == ("change-password" in command)


def test_second_factor_on_only_one_hsm_is_repaired(cli):
    cli.ok("cluster add-hsm")
    key = key_of("alice")
    with closing(Cluster(cli.home)) as cluster:
        one = local_admin(cluster, 1)
        one.change_mfa(Role.CRYPTO_USER, "alice", b"another-password", pem(key), signed(key, one.mfa_token()))
    assert listed(cli, "alice")[0]["mfa"] == [{"strategy": "token-sign", "status": "inconsistent"}]
    cli.ok(f"user change-mfa token-sign {ALICE} --disable")
    (user,) = listed(cli, "alice")
    assert user["mfa"] == []
    assert user["quorum"] == []
