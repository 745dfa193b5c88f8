"""``hsmbridge keytool``, ``jarsigner`` and ``java``: what reaches the tool."""

import os
import pty
import shutil
import signal
import subprocess
import sys
import termios
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NoReturn

import pytest

import bridge.jvm
from bridge.engine import Role
from support import forking
from support.cli.command import ADMIN, ALICE, clean_environment, process, run
from support.cli.pseudo_terminal import converse
from support.short_lived import QUICK_START, compile_java_once
from support.waiting import PATIENCE, until

pytestmark = pytest.mark.programs

UNTOUCHED = [[], ["-help"], ["-h"], ["--help", "--help"], ["-x", "--help"], ["--home", "elsewhere", "--version"]]
UNTOUCHED += [["-genkeypair", "-alias", "a b", "-dname", "CN=ü"], ["--", "-J-Xmx1g", "--", ""]]
LISTING = ["keytool", "-list", "-keystore", "NONE", "-storetype", "CloudHSM", "-storepass", "a-password"]


@pytest.mark.parametrize("tool", ["keytool", "jarsigner", "java"])
@pytest.mark.parametrize("arguments", UNTOUCHED, ids=" ".join)
def test_arguments_reach_the_tool(tmp_path, monkeypatch, tool, arguments):
    def check(given: Sequence[str], passphrase: Callable, login: Callable, home: Path, defaults) -> NoReturn:
        assert list(given) == arguments
        assert passphrase() == "a passphrase"
        assert login() is None
        assert home == tmp_path
        assert defaults.login is None
        raise SystemExit(7)

    monkeypatch.setattr(bridge.jvm, f"run_{tool}", check)
    assert run(tmp_path, {"HSMBRIDGE_PASSPHRASE": "a passphrase"}, tool, *arguments).exit_code == 7


@pytest.mark.parametrize("tool", ["keytool", "jarsigner", "java"])
def test_help_names_the_tools_own_help(home, tool):
    result = run(home, {}, tool, "--help")
    assert result.exit_code == 0
    assert f"`hsmbridge {tool} -help` shows the tool's own help." in result.stdout


def test_password_works_in_a_missing_locale(home, admin):
    password = "p\u00e4ssw\u00f6rd\u20ac1"
    admin.change_password(Role.CRYPTO_USER, "alice", password.encode())
    environment = clean_environment(home, {**ALICE, "HSM_PASSWORD": password, "LC_ALL": "tlh_QO.UTF-8"})
    # Not a fork: the JVM reads the variables that the process started with.
    command = [sys.executable, "-m", "bridge.cli", *LISTING]
    assert "0 entries" in subprocess.check_output(command, env=environment, text=True)


def test_aborted_passphrase_prompt_is_not_a_jvm_error(tmp_path):
    sealed = {**ADMIN, **ALICE, "HSMBRIDGE_PASSPHRASE": "a long passphrase"}
    assert run(tmp_path / "home", sealed, "init", "--passphrase").exit_code == 0
    code, shown = converse(tmp_path / "home", ALICE, LISTING, [("Passphrase of", "\x04")])
    assert code == 1
    assert "Aborted!" in shown
    assert "Java Virtual Machine" not in shown


def test_ctrl_c_at_the_login_prompt_leaves_the_terminal_with_echo(home):
    terminal, theirs = pty.openpty()
    # A background job of a shell would inherit that it ignores the signal.
    handler = "import signal; signal.signal(signal.SIGINT, signal.default_int_handler)"
    program = f"{handler}; import runpy; runpy.run_module('bridge.cli', run_name='__main__')"
    environment = clean_environment(home, {"HSM_USER": "alice"})
    process = forking.start(["-c", program, *LISTING], environment, stdin=theirs, stdout=theirs, stderr=theirs)

    def has_echo():
        return bool(termios.tcgetattr(theirs)[3] & termios.ECHO)

    try:
        until(lambda: not has_echo(), "the prompt for the password")
        process.send_signal(signal.SIGINT)
        assert process.wait(PATIENCE) == 1
        assert has_echo()
        assert b"Aborted!" in os.read(terminal, 4096)
    finally:
        process.kill()
        os.close(terminal)
        os.close(theirs)


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with the compiled programs of ``java/``."""
    return compile_java_once(Path(__file__).parent / "java", tmp_path_factory)


def test_terminal_prompts_for_the_login(home, classes, admin):
    password = "p\u00e4ssw\u00f6rd\u20ac1"
    admin.change_password(Role.CRYPTO_USER, "alice", password.encode())
    asked = [("Crypto user: ", "alice"), ("Password of crypto user alice: ", password)]
    code, shown = converse(home, {"LC_ALL": "C"}, LISTING, asked)
    assert code == 0, shown
    assert "Your keystore contains 0 entries" in shown

    program = ["java", *QUICK_START, "-cp", str(classes), "ShowKeys", "HSM_PASSWORD"]
    code, shown = converse(home, {"HSM_USER": "alice"}, program, asked[1:])
    assert code == 0, shown
    assert "0 keys, in the environment: null" in shown


@pytest.mark.parametrize(
    "command", [["keytool", "-printcert", "-file", "none.pem"], ["java", "-version"]], ids=" ".join
)
def test_no_prompt_if_no_login_is_needed(home, command):
    code, shown = converse(home, {}, command, [])
    assert "Crypto user" not in shown
    assert code == (1 if command[0] == "keytool" else 0)


def test_program_can_log_in_itself(home, classes):
    question = "Crypto user (empty if the program logs in itself): "
    code, shown = converse(
        home, {}, ["java", *QUICK_START, "-cp", str(classes), "ShowKeys", "HOME", "none"], [(question, "")]
    )
    assert code == 0, shown
    assert "No keys, " in shown


def test_relative_class_path_works_in_a_non_ascii_folder_in_the_c_locale(home, classes, tmp_path):
    folder = tmp_path / "K\u00e4se"
    shutil.copytree(classes, folder)
    ran = process(home, {**ALICE, "LC_ALL": "C"}, "java", *QUICK_START, "-cp", ".", "ShowKeys", "LC_ALL", cwd=folder)
    assert ran.stdout == "0 keys, in the environment: C\n", ran.stderr


def test_dashes_in_a_refusal_bring_no_advice_on_tls_files(home, tmp_path):
    ran = process(home, {**ALICE, "HSMBRIDGE_ENDPOINT": "unix:no --daemon"}, *LISTING, cwd=tmp_path)
    assert ran.returncode == 1
    assert ran.stderr.startswith("hsmbridge: No daemon answers at unix:no --daemon ")
    assert ran.stderr.endswith("This command has the address from HSMBRIDGE_ENDPOINT.\n")
