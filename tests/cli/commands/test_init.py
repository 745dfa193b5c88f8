"""``hsmbridge init``."""

import pwd
import stat
import subprocess
import sys
from pathlib import Path
from textwrap import dedent

import pytest

from bridge.engine import Role
from bridge.store import open_home
from support.cli.command import clean_environment, process, run
from support.cli.pseudo_terminal import converse, in_terminal

NEW = {"HSMBRIDGE_ADMIN_PASSWORD": "the-admin's-secret", "HSM_USER": "Carol", "HSM_PASSWORD": "carol's-secret"}
PASSPHRASE = {"HSMBRIDGE_PASSPHRASE": "a long passphrase"}


def mode(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


def test_init_creates_an_hsm_with_its_first_users(tmp_path):
    home = tmp_path / "new" / "home"
    result = run(home, NEW, "init")

    assert result.exit_code == 0
    created, *_, first, _, second = result.stdout.splitlines()
    assert created == f"Created 2 HSMs in {home}, with the admin 'admin' and the crypto user 'carol'."
    assert first.startswith("  hsmbridge keytool -genkeypair -alias signer ")
    assert second.startswith("  hsmbridge jarsigner ")
    hsm = open_home(home)
    hsm.open_session().login(Role.ADMIN, "admin", b"the-admin's-secret")
    hsm.open_session().login(Role.CRYPTO_USER, "carol", b"carol's-secret")
    hsm.close()


def test_the_next_step_is_the_command_of_the_readme(tmp_path):
    made = run(tmp_path / "home", {**NEW, "HSMBRIDGE_KEYSTORE_PASSWORD": "of-a-file"}, "init", "--keep-login")
    command = dedent(made.stdout.partition("Next:\n")[2]).partition("hsmbridge jarsigner")[0]
    assert command.startswith("hsmbridge keytool ")
    assert command in (Path(__file__).parents[3] / "docs/first-steps.md").read_text()


def test_next_steps_unset_the_endpoint_of_a_container(tmp_path):
    result = run(tmp_path / "home", {"HSMBRIDGE_ENDPOINT": "127.0.0.1:9"}, "init", "--unactivated")
    assert "Next:\n  unset HSMBRIDGE_ENDPOINT HSMBRIDGE_CONFIG\n" in result.stdout


def test_passwords_are_neither_shown_nor_stored_and_files_are_private(tmp_path):
    home = tmp_path / "home"
    result = process(home, {**NEW, **PASSPHRASE}, "init")

    assert result.returncode == 0, result.stderr
    files = [path for path in home.rglob("*") if path.is_file()]
    for secret in (NEW["HSMBRIDGE_ADMIN_PASSWORD"], NEW["HSM_PASSWORD"], PASSPHRASE["HSMBRIDGE_PASSPHRASE"]):
        assert secret not in result.stdout + result.stderr
        assert not [file for file in files if secret.encode() in file.read_bytes()]
    assert {mode(path) for path in (home, *home.rglob("*")) if path.is_dir()} == {0o700}
    assert {mode(file) for file in files} == {0o600}


def test_used_folder_is_refused_before_any_prompt(home):
    before = {file.name: file.read_bytes() for file in home.iterdir()}
    result = run(home, {}, "init")

    assert result.exit_code == 1
    assert result.stderr.startswith(f"hsmbridge: {home} is not empty")
    assert {file.name: file.read_bytes() for file in home.iterdir()} == before


@pytest.mark.parametrize(
    ("wrong", "why"),
    [
        ({"HSM_USER": "carol smith"}, "letters, digits or underscores"),
        ({"HSM_PASSWORD": "seven77"}, "8 to 32 characters"),
        ({"HSMBRIDGE_ADMIN_PASSWORD": "x" * 33}, "8 to 32 characters"),
    ],
)
def test_invalid_name_or_password_creates_nothing(tmp_path, wrong, why):
    result = run(tmp_path / "home", {**NEW, **wrong}, "init")

    assert result.exit_code == 1
    assert result.stderr.startswith("hsmbridge: ")
    assert why in result.stderr
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("missing", NEW)
def test_missing_variable_is_named_without_a_terminal(tmp_path, missing):
    result = run(tmp_path / "home", {name: value for name, value in NEW.items() if name != missing}, "init")

    assert result.exit_code == 2
    assert f"{missing} is not set" in result.stderr
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("arguments", [["init", "--passphrase"], ["init"]])
def test_passphrase_protects_the_home(tmp_path, arguments):
    home = tmp_path / "home"
    assert run(home, {**NEW, **PASSPHRASE}, *arguments).exit_code == 0

    assert run(home, {**NEW, **PASSPHRASE}, "keys").exit_code == 0
    missing = run(home, NEW, "keys")
    assert missing.exit_code == 2
    assert "HSMBRIDGE_PASSPHRASE is not set" in missing.stderr
    wrong = run(home, {**NEW, "HSMBRIDGE_PASSPHRASE": "another"}, "keys")
    assert wrong.exit_code == 1
    assert "Wrong passphrase" in wrong.stderr


def test_a_passphrase_that_is_missing_leaves_nothing(tmp_path):
    result = run(tmp_path / "home", NEW, "init", "--passphrase")

    assert result.exit_code == 2
    assert "HSMBRIDGE_PASSPHRASE is not set" in result.stderr
    assert list(tmp_path.iterdir()) == []


def test_prompts_repeat_until_valid_and_the_login_is_saved(tmp_path):
    home = tmp_path / "a home"
    password = """dave's "$typed"`1"""
    answers = [
        ("for admin: ", "typed"),
        ("the one for 'admin' has 5.\r\nNew password for admin: ", "admin-typed"),
        ("Repeat for confirmation: ", "admin-mistyped"),
        ("Error: The two entered values do not match.\r\nNew password for admin: ", "admin-typed"),
        ("Repeat for confirmation: ", "admin-typed"),
        ("Name of the first crypto user: ", "dave typed"),
        (".\r\nName of the first crypto user: ", "dave"),
        ("New password for crypto user dave: ", password),
        ("Repeat for confirmation: ", password),
        (f"Keep the login in {home}/env.sh, for other terminals? Only you can read that file. [Y/n]: ", ""),
    ]
    code, shown = converse(home, {}, ["init"], answers)

    assert code == 0, shown
    assert "-typed" not in shown
    assert "-mistyped" not in shown
    assert mode(home / "env.sh") == 0o600
    # A new terminal has no variables, not even a PATH to hsmbridge and its pip.
    source = next(line for line in shown.splitlines() if line.startswith("  . "))

    script = f'{source}\ncommand -v pip\nhsmbridge keys && test "$HSMBRIDGE_ADMIN_PASSWORD" = admin-typed'
    new = subprocess.run(["/bin/sh", "-ec", script], env={}, capture_output=True, text=True, check=True)
    assert new.stdout.startswith(f"{Path(sys.executable).parent}/pip\nCrypto user 'dave' sees no keys in {home}.\n")


@pytest.mark.parametrize("arguments", [["--keep-login"], ["--no-keep-login"], []])
def test_login_is_saved_without_a_terminal_only_on_request(tmp_path, arguments):
    home = tmp_path / "home"
    result = run(home, {**NEW, **PASSPHRASE, "HSMBRIDGE_KEYSTORE_PASSWORD": "of-a-file"}, "init", *arguments)
    assert result.exit_code == 0, result.output
    assert "set HSMBRIDGE_PASSPHRASE" in result.stdout
    kept = arguments == ["--keep-login"]
    assert (home / "env.sh").exists() is kept
    assert (f"  . {home}/env.sh\n" in result.stdout) is kept
    if kept:
        assert PASSPHRASE["HSMBRIDGE_PASSPHRASE"] not in (home / "env.sh").read_text()
        assert "HSMBRIDGE_KEYSTORE_PASSWORD=of-a-file\n" in (home / "env.sh").read_text()


@pytest.mark.parametrize("answer", ["y", "n"])
def test_a_passphrase_is_kept_only_if_the_user_agrees_to_that_too(tmp_path, answer):
    home = tmp_path / "home"
    answers = [("Only you can read that file. [y/N]: ", "y"), ("Keep the passphrase there too?", answer)]
    code, shown = converse(home, {**NEW, **PASSPHRASE}, ["init"], answers)
    assert code == 0, shown
    assert ("a long passphrase" in (home / "env.sh").read_text()) is (answer == "y")


@pytest.mark.programs
def test_pasted_commands_are_not_taken_as_answers(tmp_path):
    """This real process also hashes the passphrase at full cost."""
    script = f"{sys.executable} -m bridge.cli init\necho and on\nexit\n"
    home = tmp_path / "home"
    shell = ["-c", "import os; os.execv('/bin/sh', ['sh'])"]
    code, shown = in_terminal(shell, clean_environment(home, {**NEW, **PASSPHRASE, "PS1": "$ "}), [("$ ", script)])
    assert code == 0, shown
    assert "Keep the login" not in shown
    assert "$ and on\r\n" in shown
    assert not (home / "env.sh").exists()
    assert run(home, {**NEW, **PASSPHRASE}, "keys").exit_code == 0


def test_trailing_newline_is_removed_from_new_passwords(tmp_path):
    home = tmp_path / "home"
    mounted = {name: f"{value}\r\n" if "PASSWORD" in name else value for name, value in NEW.items()}
    assert run(home, mounted, "init").exit_code == 0
    assert run(home, NEW, "keys").exit_code == 0


def test_unactivated_hsm_suggests_the_activation(tmp_path):
    home = tmp_path / "home"
    result = run(tmp_path / "other", {}, "init", "--unactivated", "--home", home)
    commands = [line.strip() for line in result.stdout.splitlines() if line.startswith("  ")]
    assert commands[:2] == [f"export HSMBRIDGE_HOME={home}", "hsmbridge cluster activate"]
    assert run(home, {}, "init", "--unactivated", "--keep-login").exit_code == 1
    assert run(tmp_path / "other", {}, "init", "--unactivated", "--keep-login").exit_code == 2


def test_home_option_overrides_the_variable(tmp_path):
    result = process(tmp_path / "variable", NEW, "init", "--home", "option", cwd=tmp_path)

    assert result.returncode == 0, result.stderr
    assert [path.name for path in tmp_path.iterdir()] == ["option"]
    listed = process(tmp_path / "variable", NEW, "--home", "option", "keys", cwd=tmp_path)
    assert listed.stdout == f"Crypto user 'carol' sees no keys in {tmp_path / 'option'}.\n"


@pytest.mark.parametrize("source", ["variable", "option"])
def test_a_home_may_begin_with_a_quoted_tilde(tmp_path, source):
    environment, option = (Path("~/hsm"), []) if source == "variable" else (tmp_path / "other", ["--home=~/hsm"])
    result = process(environment, {**NEW, "HOME": str(tmp_path)}, "init", *option, cwd=tmp_path)
    assert result.stdout.startswith(f"Created 2 HSMs in {tmp_path}/hsm, "), result.stderr
    listed = process(Path("hsm"), NEW, "key", "list", cwd=tmp_path)
    assert listed.returncode == 0, listed.stdout


def test_a_user_without_a_home_folder_is_told_to_name_one(monkeypatch):
    """As in a container whose user has a number alone."""

    def unknown(uid: int) -> None:
        raise KeyError(uid)

    monkeypatch.setattr(pwd, "getpwuid", unknown)
    for variable in ("HOME", "XDG_DATA_HOME"):
        monkeypatch.delenv(variable, raising=False)
    result = run(Path("."), {**NEW, "HSMBRIDGE_HOME": ""}, "init")
    assert result.exit_code == 1
    assert result.stderr.startswith("hsmbridge: Set HSMBRIDGE_HOME to the full path of the folder with your HSMs")
