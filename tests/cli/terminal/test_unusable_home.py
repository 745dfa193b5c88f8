"""Every command refuses a home that its user cannot enter, read or write, and shows no traceback."""

import json
import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from bridge.cli.session.unusable_home import refusing_unusable_home
from cli.terminal.commands import ALL
from support.cli.command import ADMIN, ALICE, clean_environment, run
from support.needs import needs
from support.waiting import PATIENCE

pytestmark = [pytest.mark.programs, needs("ordinary user")]

_VARIABLES = {
    **ALICE,
    **ADMIN,
    "HSMBRIDGE_NEW_PASSWORD": "a new password",
    "HSMBRIDGE_BACKUP_PASSPHRASE": "the passphrase of a backup",
    "HSMBRIDGE_KEYSTORE_PASSWORD": "the password of a keystore",
}
_WITHOUT_A_HOME = ("demo", "jar", "logout", "pkcs11", "speed", "temporary")
_JAVA = ("java", "jarsigner", "keytool")
_OWN_LINES = {
    "aws": "aws --listen 127.0.0.1:0",
    "cluster clone": "cluster clone copy",
    "cluster restore": "cluster restore monday.backup",
    "install-client": "install-client --prefix tree --configure",
    "login mfa-token-sign": "login --username alice --role crypto-user mfa-token-sign --token login.json",
    "xks": "xks --listen 127.0.0.1:0",
}
"""Commands whose example names another home, a fixed port or a folder outside the test's."""

_FILES = {
    "app.json": b'{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}',
    "data.sig": b"signature",
    "data.wrapped": b"wrapped",
    "jwks.json": b"{}",
    "officer.pem": b"key",
    "peer.pem": b"key",
}


def line_of(command: tuple[str, ...]) -> list[str]:
    """Return the first example of a command's help that runs it."""
    if line := _OWN_LINES.get(" ".join(command)):
        return line.split()

    text = run(Path("unused"), {}, *command, "--help").stdout.partition("Example:\n")[2].replace("\\\n", "")
    calls = map(shlex.split, re.findall(r"\bhsmbridge ([^\n|<>)]+)", text))
    return next(words for words in calls if tuple(words[: len(command)]) == command)


@pytest.fixture(scope="module")
def lines() -> list[list[str]]:
    return [line_of(command) for command in ALL if command[0] not in _WITHOUT_A_HOME]


@contextmanager
def with_modes(modes: Mapping[Path, int]) -> Iterator[None]:
    before = {path: path.stat().st_mode for path in modes}
    for path, mode in modes.items():
        path.chmod(mode)
    try:
        yield
    finally:
        for path, mode in before.items():
            path.chmod(mode)


def outcomes(home: Path, folder: Path, lines: list[list[str]], **variables: str) -> dict[str, Any]:
    """Run commands as a user whom modes bind, and return what each did."""
    folder.mkdir()
    for name, content in _FILES.items():
        (folder / name).write_bytes(content)

    command = [sys.executable, str(Path(__file__).with_name("run_commands.py"))]
    if os.geteuid() == 0:
        command = ["setpriv", "--bounding-set=-dac_override,-dac_read_search", *command]
    environment = clean_environment(home, {**_VARIABLES, **variables})
    streams = {"input": json.dumps(lines), "stdout": subprocess.PIPE, "text": True}
    ran = subprocess.run(command, env=environment, cwd=folder, check=True, timeout=PATIENCE, **streams)
    return dict(zip(map(shlex.join, lines), json.loads(ran.stdout), strict=True))


def reason_of(outcome: Mapping[str, Any]) -> str:
    """Return a refusal's only line, from standard error or from cloudhsm-cli's JSON."""
    assert outcome["crash"] == ""
    assert outcome["code"] == 1, outcome
    if outcome["stdout"] and not outcome["stdout"].endswith("\nfalse\n"):  # the dead end of `aws`
        assert outcome["stderr"] == ""
        return json.loads(outcome["stdout"])["data"]

    (line,) = outcome["stderr"].splitlines()
    return line


@pytest.mark.parametrize("closed", ["home", "folder above"])
def test_every_command_refuses_a_home_that_it_cannot_enter(home, tmp_path, lines, closed):
    above = tmp_path / "volume"
    above.mkdir()
    home = home.rename(above / "home")
    with with_modes({home if closed == "home" else above: 0}):
        found = outcomes(home, tmp_path / "work", lines)

    reasons = {line: reason_of(outcome) for line, outcome in found.items()}
    # These commands refuse their own files first, which hold no keys and tokens.
    names_the_home = re.compile(rf"{re.escape(str(home))}.*Permission denied")
    others = {" ".join(line.split()[:2]) for line, reason in reasons.items() if not names_the_home.search(reason)}
    assert others <= {"aws add-identity-provider", "key import", "user change-quorum"}


def test_no_command_crashes_in_a_home_that_it_cannot_write(home, tmp_path, lines):
    read_only = {path: path.stat().st_mode & 0o555 for path in (home, *home.rglob("*"))}
    with with_modes(read_only):
        # The JDK's tools would run, in the place of this process.
        found = outcomes(home, tmp_path / "work", [line for line in lines if line[0] not in _JAVA])

    assert {line: outcome["crash"] for line, outcome in found.items() if outcome["crash"]} == {}
    assert "read-only" in reason_of(found["user create --username bob --role crypto-user"])


def test_a_home_of_the_variable_for_clusters_is_named(home, clone_home, tmp_path):
    with with_modes({clone_home: 0}):
        lines = [["user", "list", "--cluster-id", "two"], ["status", "--cluster-id", "two"]]
        found = outcomes(home, tmp_path / "work", lines, HSMBRIDGE_CLUSTERS=f"two={clone_home}")

    for outcome in found.values():
        assert f"The home {clone_home} cannot be used: Permission denied" in reason_of(outcome)


@pytest.mark.parametrize("closed", ["aws/retired", "aws/retired/cluster-abcdefghijk"])
def test_a_report_does_not_pass_without_the_findings_that_it_cannot_read(home, tmp_path, closed):
    (home / "aws/retired/cluster-abcdefghijk/uses").mkdir(parents=True)

    with with_modes({home / closed: 0}):
        (outcome,) = outcomes(home, tmp_path / "work", [["report", "--check"]]).values()

    assert "Permission denied" in reason_of(outcome)


def test_an_error_outside_the_homes_stays_a_bug(home, tmp_path, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_HOME", str(home))
    with pytest.raises(FileNotFoundError), refusing_unusable_home():
        (tmp_path / "missing").read_bytes()
