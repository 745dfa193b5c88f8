"""Somebody who reads the documentation, and types the commands of its pages."""

import contextlib
import itertools
import json
import os
import re
import shutil
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from textwrap import dedent

import forking
from short_lived import QUICK_KEYSTORES, QUICK_START

ROOT = Path(__file__).parents[2]
README = "README.md"
GETTING_STARTED = "docs/getting-started.md"
(GO_ON,) = re.findall(r"`(\. ~/\S+)`", (ROOT / GETTING_STARTED).read_text())
"""What that page says to type in another terminal."""

JOURNEY = ("docs/aws.md", "docs/clusters.md", "docs/kms.md", "docs/pkcs11.md")
"""Pages that one reads after the other."""

CANNOT_RUN = {
    "--cli /opt/cloudhsm": "AWS's client is needed, and a real cluster",
    ".jar --classes-only": "AWS's jar is needed",
    "xks --listen 0.0.0.0:443": "AWS KMS connects there, at a name in the public DNS",
    "--openssl provider": "only Debian 13 has pkcs11-provider, and tests/pkcs11/test_tools.py gets it from there",
}
"""Commands that cannot run here, and why; their blocks are left out."""

_PROGRAMS = {"jq ": "jq", "pkcs11-tool ": "pkcs11-tool", "--openssl engine": "libp11"}
"""Words of commands, and the outside program that they need."""


def blocks(page: str) -> list[str]:
    """Return the command blocks of a page that can run here."""
    found = re.findall(r"^( *```sh\n.*?^) *```$", (ROOT / page).read_text(), re.MULTILINE | re.DOTALL)
    commands = [dedent(block).removeprefix("```sh\n") for block in found]
    return [block for block in commands if not any(command in block for command in CANNOT_RUN)]


def programs_in(*commands: str) -> list[str]:
    """Return the outside programs that commands need, as needs.py names them."""
    return [program for words, program in _PROGRAMS.items() if any(words in command for command in commands)]


_DEMO_AND_TEST, CONTAINER = blocks(README)  # .ci/first-steps runs the first
FIRST_STEPS = blocks(GETTING_STARTED)[:3]
"""Create an HSM, sign a jar, run a program: all other pages go on from there."""


def _beside_others(script: str) -> str:
    """Let servers listen on loopback, at ports that no other test has."""
    for port in ("2223", "2224", "4566"):
        script = re.sub(rf"\b{port}\b", _free_port(), script)
    script = script.replace("$(hsmbridge xks)", f"$(hsmbridge xks --listen {_free_port()})", 1)
    return script.replace("0.0.0.0", "127.0.0.1")  # noqa: S104


_PORTS = itertools.cycle(range(0, 200, 5))
"""Of this process; clusters take the ports that follow the first one."""


def _free_port() -> str:
    """Return one below the range from which the system serves other tests, which could get it before its server."""
    for _ in range(40):
        port = 10_000 + os.getpid() % 100 * 200 + next(_PORTS)
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return str(port)
    raise AssertionError("no port is free")


_HSMBRIDGE = """\
#!{python} -IS
import json, os, socket, sys
with socket.socket(socket.AF_UNIX) as forker:
    forker.connect({address!r})
    socket.send_fds(forker, [b"-"], [0, 1, 2])
    forker.sendall(json.dumps([sys.argv[1:], dict(os.environ), os.getcwd()]).encode())
    forker.shutdown(socket.SHUT_WR)
    sys.exit(int(forker.recv(9)))
"""
"""The command, for a checkout: it asks this process for one that has imported hsmbridge already."""


class _Forker(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        _, streams, _, _ = socket.recv_fds(self.request, 1, 3)
        arguments, environment, folder = json.loads(self.rfile.read())
        try:
            process = forking.start(
                ["-m", "bridge.cli", *arguments],
                environment,
                cwd=folder,
                **dict(zip(("stdin", "stdout", "stderr"), streams, strict=True)),
            )
        finally:
            for stream in streams:
                os.close(stream)
        self.wfile.write(str(process.wait()).encode())


class Reader:
    """A reader with a home folder and a checkout.

    Attributes:
        folder: looks like the checkout; the home folder is in it.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def types(self, *commands: str) -> str:
        """Type commands in a new terminal, until one fails; return what they print."""
        environment = {name: os.environ[name] for name in ("JAVA_HOME",) if name in os.environ}
        environment |= {
            "PATH": f"{self.folder}/.venv/bin:{os.environ['PATH']}",
            "HOME": str(self.folder / "home"),
            "TMPDIR": str(self.folder),
            "LANG": "C.UTF-8",
            "JAVA_TOOL_OPTIONS": " ".join((*QUICK_START, *QUICK_KEYSTORES)),
            # Before a page has named a server on this machine, AWS's clients reach nobody.
            "AWS_ENDPOINT_URL": "http://127.0.0.1:9",
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_MAX_ATTEMPTS": "3",
            "PIP_NO_INDEX": "1",  # all that pages install is there
            "PYTEST_ADDOPTS": "-p no:cacheprovider",
        }
        script = self.folder / "typed"
        script.write_text(_beside_others("\n".join(("set -euo pipefail", *commands))))
        run = subprocess.run(
            ["bash", "--norc", "--noprofile", "-v", script],
            cwd=self.folder,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        assert run.returncode == 0, run.stdout[-2000:] + run.stderr[-3000:]
        return run.stdout


@contextmanager
def reader(before: Reader | None = None) -> Iterator[Reader]:
    """Give a reader a new checkout and an empty home folder, or copies of another reader's; servers end with them."""
    folder = Path(tempfile.mkdtemp(prefix="docs-", dir="/tmp"))  # sockets have short paths
    try:
        if before:
            sockets = shutil.ignore_patterns("forker")
            shutil.copytree(before.folder, folder, symlinks=True, ignore=sockets, dirs_exist_ok=True)
            for login in folder.glob("home/**/env.sh"):
                login.write_text(login.read_text().replace(str(before.folder), str(folder)))
        else:
            _look_like_the_checkout(folder)
        command = folder / ".venv" / "bin" / "hsmbridge"
        command.write_text(_HSMBRIDGE.format(python=sys.executable, address=f"{folder}/forker"))
        command.chmod(0o755)
        with socketserver.ThreadingUnixStreamServer(f"{folder}/forker", _Forker) as server:
            threading.Thread(target=server.serve_forever).start()
            try:
                yield Reader(folder)
            finally:
                server.shutdown()
    finally:
        while folder.exists():  # servers write until they see that it goes
            shutil.rmtree(folder, ignore_errors=True)


def _look_like_the_checkout(folder: Path) -> None:
    own = Path(".venv/bin")
    (folder / own).mkdir(parents=True)
    for parent in (Path(), own.parent, own):
        for entry in (ROOT / parent).iterdir():
            link = folder / parent / entry.name
            if not link.exists() and entry.name != "hsmbridge":
                link.symlink_to(entry)
