"""``hsmbridge keytool``, ``jarsigner`` and ``java``: what reaches the tool."""

from __future__ import annotations

import shutil
import subprocess
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NoReturn

import pytest
from short_lived import compile_java_once

import bridge.jvm
from bridge.engine import Role, Session
from cli.command import ADMIN, ALICE, clean_environment, process, run
from cli.terminal import converse

UNTOUCHED = [
    ["-help"],
    [],
    ["-genkeypair", "-alias", "a b", "-dname", "CN=ü"],
    ["--help", "--help"],
    ["-x", "--help"],
    ["--home", "elsewhere", "--version"],
    ["--", "-J-Xmx1g", "--", ""],
    ["-h"],
]


@pytest.mark.parametrize("tool", ["keytool", "jarsigner", "java"])
@pytest.mark.parametrize("arguments", UNTOUCHED, ids=" ".join)
def test_passes_every_argument_through(
    home: Path, monkeypatch: pytest.MonkeyPatch, tool: str, arguments: list[str]
) -> None:
    seen: list[tuple[Sequence[str], Callable[[], str | None]]] = []

    def record(
        given: Sequence[str],
        passphrase: Callable[[], str | None],
        login: Callable[[], tuple[str, str] | None],
        used: Path,
    ) -> NoReturn:
        assert login() is None  # there is no terminal
        assert used == home
        seen.append((given, passphrase))
        raise SystemExit(7)

    monkeypatch.setattr(bridge.jvm, f"run_{tool}", record)
    result = run(home, {"HSMBRIDGE_PASSPHRASE": "a passphrase"}, tool, *arguments)

    assert result.exit_code == 7
    ((given, passphrase),) = seen
    assert list(given) == arguments
    monkeypatch.setenv("HSMBRIDGE_PASSPHRASE", "a passphrase")
    assert passphrase() == "a passphrase"


@pytest.mark.parametrize("tool", ["keytool", "jarsigner", "java"])
def test_help_says_how_to_get_the_tool_s_own(home: Path, tool: str) -> None:
    result = run(home, {}, tool, "--help")
    assert result.exit_code == 0
    assert f"`hsmbridge {tool} -help` shows the tool's own help." in result.stdout


def test_a_password_is_right_in_a_locale_that_is_not_installed(home: Path, admin: Session) -> None:
    password = "p\u00e4ssw\u00f6rd\u20ac1"
    admin.change_password(Role.CRYPTO_USER, "alice", password.encode())
    environment = clean_environment(home, {**ALICE, "HSM_PASSWORD": password, "LC_ALL": "tlh_QO.UTF-8"})
    listing = ["keytool", "-list", "-keystore", "NONE", "-storetype", "CloudHSM", "-storepass", "a-password"]
    # A process that is not forked from another one: what counts are the variables that it started with.
    command = [sys.executable, "-m", "bridge.cli", *listing]
    assert "0 entries" in subprocess.check_output(command, env=environment, text=True)


def test_who_gives_no_passphrase_is_not_told_of_the_jvm(tmp_path: Path) -> None:
    sealed = {**ADMIN, **ALICE, "HSMBRIDGE_PASSPHRASE": "a long passphrase"}
    assert run(tmp_path / "home", sealed, "init", "--passphrase").exit_code == 0
    listing = ["keytool", "-list", "-keystore", "NONE", "-storetype", "CloudHSM", "-storepass", "a-password"]
    code, shown = converse(tmp_path / "home", ALICE, listing, [("Passphrase of", "\x04")])
    assert code == 1
    assert "Aborted!" in shown
    assert "Java Virtual Machine" not in shown


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with the compiled programs of ``java/``."""
    return compile_java_once(Path(__file__).parent / "java", tmp_path_factory)


def test_a_terminal_is_asked_for_the_login(home: Path, classes: Path, admin: Session) -> None:
    password = "p\u00e4ssw\u00f6rd\u20ac1"
    admin.change_password(Role.CRYPTO_USER, "alice", password.encode())
    store = ["-keystore", "NONE", "-storetype", "CloudHSM", "-storepass", "store-password"]
    asked = [("Crypto user: ", "alice"), ("Password of crypto user alice: ", password)]
    code, shown = converse(home, {"LC_ALL": "C"}, ["keytool", "-list", *store], asked)
    assert code == 0, shown
    assert "Your keystore contains 0 entries" in shown

    program = ["java", "-cp", str(classes), "ShowKeys", "HSM_PASSWORD"]
    code, shown = converse(home, {"HSM_USER": "alice"}, program, asked[1:])
    assert code == 0, shown
    assert "0 keys, in the environment: null" in shown


@pytest.mark.parametrize(
    "command", [["keytool", "-printcert", "-file", "none.pem"], ["java", "-version"]], ids=" ".join
)
def test_nobody_is_asked_for_a_login_that_is_not_needed(home: Path, command: list[str]) -> None:
    code, shown = converse(home, {}, command, [])
    assert "Crypto user" not in shown
    assert code == (1 if command[0] == "keytool" else 0)


def test_a_program_may_log_in_itself(home: Path, classes: Path) -> None:
    question = "Crypto user (empty if the program logs in itself): "
    code, shown = converse(home, {}, ["java", "-cp", str(classes), "ShowKeys", "HOME", "none"], [(question, "")])
    assert code == 0, shown
    assert "No keys, " in shown


def test_a_folder_that_is_not_ascii_is_no_obstacle_in_the_c_locale(home: Path, classes: Path, tmp_path: Path) -> None:
    folder = tmp_path / "K\u00e4se"
    shutil.copytree(classes, folder)
    ran = process(home, {**ALICE, "LC_ALL": "C"}, "java", "-cp", ".", "ShowKeys", "LC_ALL", cwd=folder)
    assert ran.stdout == "0 keys, in the environment: C\n", ran.stderr
