"""``user``, ``cluster`` and the second factor."""

from __future__ import annotations

import shlex
import stat
import subprocess
import sys
import time
from contextlib import closing
from pathlib import Path

import pytest
from conftest import PASSWORDS, log_in
from engine.approvers import key_of, pem, register, signed

from bridge.cluster import Cluster
from bridge.engine import Role, Session, SessionRules
from cli.approving import sign_own, write_keys
from cli.command import ADMIN, ALICE, BOB, answer, refusal, run
from cli.dialogue import dialogue
from cli.terminal import converse

CAROL = ["--username", "Carol", "--role", "crypto-user"]
NEW = {"HSMBRIDGE_NEW_PASSWORD": "carols-password"}
TOKEN_SIGN = [{"strategy": "token-sign", "status": "enabled"}]


def listed(home: Path) -> dict[tuple[str, str], dict[str, object]]:
    users = answer(run(home, {}, "user", "list"))["users"]
    return {(user["username"], user["role"]): user for user in users}


def test_lists_users_without_a_login(home: Path) -> None:
    users = listed(home)
    assert ("app_user", "internal(APPLIANCE_USER)") in users
    assert users["alice", "crypto-user"] == {
        "username": "alice",
        "role": "crypto-user",
        "locked": "false",
        "mfa": [],
        "quorum": [],
        "cluster-coverage": "full",
    }
    assert list(users["admin", "admin"]) == ["username", "role", "locked", "mfa", "quorum", "cluster-coverage"]


def test_an_admin_creates_and_deletes_users(home: Path) -> None:
    made = run(home, {**ADMIN, **NEW}, "user", "create", *CAROL)
    assert answer(made) == {"username": "carol", "role": "crypto-user"}
    assert "carols-password" not in made.output
    assert "already" in refusal(run(home, {**ADMIN, **NEW}, "user", "create", *CAROL))
    pin = {"CLOUDHSM_PIN": "carol:carols-password"}
    key = ["key", "generate-symmetric", "aes", "--label", "k", "--key-length-bytes", "16"]
    answer(run(home, pin, *key))
    assert "owns 1 keys" in refusal(run(home, ADMIN, "user", "delete", *CAROL))
    answer(run(home, pin, "key", "delete", "--filter", "attr.label=k"))

    assert answer(run(home, ADMIN, "user", "delete", *CAROL)) == {"username": "carol", "role": "crypto-user"}
    assert ("carol", "crypto-user") not in listed(home)
    assert refusal(run(home, ADMIN, "user", "delete", *CAROL))


def test_a_password_is_an_option_or_typed_twice(home: Path) -> None:
    assert answer(run(home, ADMIN, "user", "create", *CAROL, "--password", "carols-password"))
    answers = [("Enter password:", "daves-password"), ("Confirm password:", "daves-password")]
    code, shown = converse(home, ADMIN, ["user", "create", "--username", "dave", "--role", "admin"], answers)
    assert code == 0
    assert "daves-password" not in shown
    dave = {"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": "dave:daves-password"}
    assert answer(run(home, dave, "key", "list"))


def test_crypto_users_manage_nobody(home: Path) -> None:
    pin = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"alice:{PASSWORDS['alice'].decode()}", **NEW}
    assert "admin" in refusal(run(home, pin, "user", "create", *CAROL))
    assert "admin" in refusal(run(home, pin, "user", "delete", "--username", "bob", "--role", "crypto-user"))
    assert ("bob", "crypto-user") in listed(home)


def test_five_wrong_passwords_lock_and_the_list_says_so(home: Path) -> None:
    for _ in range(5):
        refusal(run(home, {"CLOUDHSM_PIN": "bob:wrong-password"}, "key", "list"))
    assert listed(home)["bob", "crypto-user"]["locked"] == "true"
    bob = ["--username", "bob", "--role", "crypto-user", "--password", "bobs new one"]
    assert answer(run(home, ADMIN, "user", "change-password", *bob))
    assert listed(home)["bob", "crypto-user"]["locked"] == "false"


def test_a_kept_login_gets_the_new_password(tmp_path: Path) -> None:
    home, login = tmp_path / "home", {"HSM_USER": "Alice", "HSM_PASSWORD": "alice's first"}
    assert run(home, {**ADMIN, **login}, "init", "--keep-login").exit_code == 0
    file = home / "env.sh"
    before = file.read_text()

    def change(name: str, role: str, password: str) -> str:
        source = f". {file} && {sys.executable} -m bridge.cli user change-password --username {name} --role {role}"
        changed = subprocess.run(
            ["/bin/sh", "-ec", f'{source} --password "$0"', password], capture_output=True, check=False, text=True
        )
        assert changed.returncode == 0, changed.stdout
        return changed.stderr

    for name, role, password in (("alice", "crypto-user", "it's $new"), ("admin", "admin", 'the "admin\'s" new one')):
        assert change(name, role, password).startswith(f"hsmbridge: {file} has the new password now.")
        assert shlex.quote(password) in file.read_text()
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    assert len(file.read_text().splitlines()) == len(before.splitlines())

    kept = file.read_text()
    new = {"HSMBRIDGE_ADMIN_PASSWORD": 'the "admin\'s" new one', **NEW}
    assert answer(run(home, new, "user", "create", *CAROL))
    assert answer(run(home, new, "user", "change-password", *CAROL, "--password", "another one"))
    assert file.read_text() == kept


def test_a_user_who_is_logged_in_elsewhere_is_not_changed(home: Path, session: Session) -> None:
    alice = ["--username", "Alice", "--role", "crypto-user"]
    new = {"HSMBRIDGE_NEW_PASSWORD": "the new password"}
    own = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"alice:{PASSWORDS['alice'].decode()}", **new}
    for environment, command in (
        (ADMIN, "delete"),
        ({**ADMIN, **new}, "change-password"),
        (own, "change-password"),
    ):
        said = refusal(run(home, environment, "user", command, *alice))
        assert said.startswith("The crypto-user 'alice' is logged in to another session: log out there, or end the")
    session.logout()
    assert answer(run(home, own, "user", "change-password", *alice)) == {"username": "alice", "role": "crypto-user"}
    assert answer(run(home, ADMIN, "user", "delete", *alice))


def test_a_new_hsm_is_activated(tmp_path: Path) -> None:
    home = tmp_path / "new"
    assert "cluster activate" in run(home, {}, "init", "--unactivated").stdout
    assert ("admin", "unactivated-admin") in listed(home)
    assert "carols-password" not in run(home, NEW, "cluster", "activate").output
    assert ("admin", "admin") in listed(home)
    assert refusal(run(home, NEW, "cluster", "activate"))
    admin = {"HSMBRIDGE_ADMIN_PASSWORD": "carols-password", "HSMBRIDGE_NEW_PASSWORD": "password of carol"}
    assert answer(run(home, admin, "user", "create", *CAROL))


def test_activation_says_so(tmp_path: Path) -> None:
    home = tmp_path / "new"
    run(home, {}, "init", "--unactivated")
    assert answer(run(home, {}, "cluster", "activate", "--password", "a password")) == "Cluster activation successful"


def test_describes_the_hsm_without_a_login(home: Path) -> None:
    (hsm,) = answer(run(home, {}, "cluster", "hsm-info"))["hsms"]
    assert list(hsm) == [
        "vendor",
        "model",
        "serial-number",
        "hardware-version-major",
        "hardware-version-minor",
        "firmware-version-major",
        "firmware-version-minor",
        "firmware-build-number",
        "firmware-id",
        "fips-state",
    ]


def test_keys_are_shared_and_taken_back(home: Path, session: Session) -> None:
    made = ["key", "generate-symmetric", "aes", "--label", "k", "--key-length-bytes", "16"]
    answer(run(home, ALICE, *made, "--attributes", "encrypt=true"))
    one = ["--filter", "attr.label=k", "--username", "bob", "--role", "crypto-user"]
    assert answer(run(home, ALICE, "key", "share", *one)) == {"message": "Key shared successfully"}
    (key,) = answer(run(home, BOB, "key", "list", "--verbose"))["matched_keys"]
    assert key["key-info"]["key-owners"] == [{"username": "alice", "key-coverage": "full"}]
    assert key["key-info"]["shared-users"] == [{"username": "bob", "key-coverage": "full"}]
    assert "owner" in refusal(run(home, BOB, "key", "delete", "--filter", "attr.label=k"))
    assert run(home, ALICE, "key", "share", *one[:-1], "admin").exit_code == 2

    assert answer(run(home, ALICE, "key", "unshare", *one)) == {"message": "Key unshared successfully"}
    assert answer(run(home, BOB, "key", "list"))["total_key_count"] == 0
    assert refusal(run(home, ALICE, "key", "unshare", *one))


def test_new_keys_are_shared_at_once(home: Path) -> None:
    pair = ["key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--private-label", "q"]
    data = answer(run(home, ALICE, *pair, "--public-label", "p", "--share-crypto-users", "bob"))
    shared = [{"username": "bob", "key-coverage": "full"}]
    assert data["private_key"]["key-info"]["shared-users"] == shared
    assert data["public_key"]["key-info"]["shared-users"] == []
    nobody = ["key", "generate-symmetric", "aes", "--label", "k", "--key-length-bytes", "16", "--share-crypto-users"]
    assert "no crypto-user 'nobody'" in refusal(run(home, ALICE, *nobody, "bob", "nobody"))


def test_the_second_factor(home: Path, tmp_path: Path) -> None:
    public, token = write_keys(tmp_path, "alice"), tmp_path / "mfa.json"
    login = "login --username alice --role crypto-user"
    change = "user change-mfa token-sign --username alice --role crypto-user"
    password = PASSWORDS["alice"].decode()
    with dialogue(home) as cli:
        cli.done(f"{login} --password {password}")
        cli.send(f"{change} --change-password {password} --token {token}")
        wait_for(token)
        sign_own(token, "alice")
        cli.send("")
        cli.send(str(public))
        assert cli.answer()["data"] == {"username": "alice", "role": "crypto-user"}
        cli.done("logout")
        assert cli.refused(f"{login} --password {password}")

        signed = tmp_path / "signed.json"
        cli.send(f"{login} --password {password} mfa-token-sign --token {token}.2")
        wait_for(tmp_path / "mfa.json.2")
        signed.write_text((tmp_path / "mfa.json.2").read_text())
        sign_own(signed, "alice")
        cli.send(str(signed))
        assert cli.answer()["data"] == {"username": "alice", "role": "crypto-user"}
        assert listed(home)["alice", "crypto-user"]["mfa"] == TOKEN_SIGN

        cli.done(f"{change} --deregister")
        cli.done("logout")
        cli.done(f"{login} --password {password}")
    assert listed(home)["alice", "crypto-user"]["mfa"] == []


def wait_for(path: Path) -> None:
    deadline = time.monotonic() + 60
    while not (path.exists() and path.read_text().endswith("}\n")):
        assert time.monotonic() < deadline, f"{path} was not written"
        time.sleep(0.05)


@pytest.mark.parametrize("more", [[], ["--deregister", "--token", "t"]])
def test_a_second_factor_is_registered_or_forgotten(home: Path, more: list[str]) -> None:
    one = ["user", "change-mfa", "token-sign", "--username", "alice", "--role", "crypto-user"]
    assert run(home, ADMIN, *one, *more).exit_code == 2


def local_admin(cluster: Cluster, hsm: int) -> Session:
    session = cluster.reachable_hsms()[hsm].open_session(SessionRules(local=True))
    session.login(Role.ADMIN, "admin", PASSWORDS["admin"])
    return session


def create_at_one_hsm(home: Path, hsm: int, role: Role) -> None:
    with closing(Cluster(home)) as cluster:
        local_admin(cluster, hsm).create_user(role, "carol", b"carols-password")


def carols(home: Path) -> list[tuple[str, object]]:
    return sorted((role, user["cluster-coverage"]) for (name, role), user in listed(home).items() if name == "carol")


@pytest.mark.parametrize(("added", "coverage"), [(1, "full"), (2, "inconsistent")])
def test_a_user_with_another_role_on_another_hsm_is_repaired(home: Path, added: int, coverage: str) -> None:
    for _ in range(added):
        assert run(home, ADMIN, "cluster", "add-hsm").exit_code == 0
    create_at_one_hsm(home, 0, Role.CRYPTO_USER)
    create_at_one_hsm(home, 1, Role.ADMIN)
    assert carols(home) == [("inconsistent", coverage)]
    for role in ("admin", "crypto-user"):
        answer(run(home, ADMIN, "user", "delete", "--username", "carol", "--role", role))
    answer(run(home, {**ADMIN, **NEW}, "user", "create", *CAROL))
    assert carols(home) == [("crypto-user", "full")]


def test_a_name_that_one_hsm_has_in_both_roles_means_two_users(home: Path) -> None:
    assert run(home, ADMIN, "cluster", "add-hsm").exit_code == 0
    answer(run(home, {**ADMIN, **NEW}, "user", "create", *CAROL))
    create_at_one_hsm(home, 1, Role.ADMIN)
    assert carols(home) == [("admin", "inconsistent"), ("crypto-user", "full")]


@pytest.mark.parametrize(
    ("options", "quorum"),
    [
        ("", TOKEN_SIGN),
        ("--deregister-mfa", TOKEN_SIGN),
        ("--deregister-quorum false", TOKEN_SIGN),
        ("--deregister-quorum", []),
        ("--deregister-quorum --deregister-mfa", []),
        ("--deregister-mfa true --deregister-quorum true", []),
    ],
)
def test_a_new_password_removes_the_approvers_key_if_asked(home: Path, options: str, quorum: object) -> None:
    with closing(Cluster(home)) as cluster:
        register(log_in(cluster, "alice"), "alice")
    alice = ["--username", "alice", "--role", "crypto-user"]
    answer(run(home, {**ADMIN, **NEW}, "user", "change-password", *options.split(), *alice))
    assert listed(home)["alice", "crypto-user"]["quorum"] == quorum


def test_a_second_factor_on_one_hsm_is_repaired_as_aws_describes(home: Path) -> None:
    assert run(home, ADMIN, "cluster", "add-hsm").exit_code == 0
    key = key_of("alice")
    with closing(Cluster(home)) as cluster:
        one = local_admin(cluster, 1)
        one.change_mfa(Role.CRYPTO_USER, "alice", b"another-password", pem(key), signed(key, one.mfa_token()))
    assert listed(home)["alice", "crypto-user"]["mfa"] == [{"strategy": "token-sign", "status": "inconsistent"}]
    alice = ["--username", "alice", "--role", "crypto-user"]
    answer(run(home, ADMIN, "user", "change-mfa", "token-sign", *alice, "--disable"))
    user = listed(home)["alice", "crypto-user"]
    assert (user["mfa"], user["quorum"]) == ([], [])


@pytest.mark.parametrize("password", [[], ["--change-password", "another-password"]])
def test_deregistering_takes_the_other_options(home: Path, password: list[str]) -> None:
    with closing(Cluster(home)) as cluster:
        register(log_in(cluster, "alice"), "alice")
    remove = ["user", "change-mfa", "token-sign", "--username", "alice", "--role", "crypto-user", "--deregister"]
    for more, quorum in (([], TOKEN_SIGN), (["--change-quorum"], [])):
        answer(run(home, ADMIN, *remove, *password, *more))
        assert listed(home)["alice", "crypto-user"]["quorum"] == quorum
    assert run(home, ALICE, "key", "list").exit_code == (1 if password else 0)
