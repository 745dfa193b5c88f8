"""Somebody who reads the documentation, and types the commands of its pages."""

import contextlib
import functools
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

from support import forking
from support.docs.pages import text_of
from support.docs.steps import FIRST_PAGE, Step
from support.paths import ROOT
from support.short_lived import QUICK_KEYSTORES, QUICK_START

(GO_ON,) = re.findall(r"(?m)^\. ~/\S+/env\.sh$", text_of(FIRST_PAGE))
"""What that page says to type in another terminal."""

_CHECKOUT = ("LICENSE", "README.md", "bridge", "docs", "examples", "java", "pyproject.toml", "tests")
"""Not all of its files: somebody may have followed the manual there, and left a keystore."""

_SHOWN_PORTS = ("2223", "2224", "4566")
_STOP_AT_A_FAILURE = """set -euo pipefail; trap 'echo "Failed: $BASH_COMMAND" >&2' ERR"""


def _replace_ports(text: str, ports: dict[str, str]) -> str:
    return re.sub(r"\b\d{4,5}\b", lambda number: ports.get(number[0], number[0]), text)


def _beside_others(script: str, ports: dict[str, str]) -> str:
    """Let servers listen on loopback, at ports that no other test has."""
    script = _replace_ports(script, ports)
    script = script.replace("$(hsmbridge xks)", f"$(hsmbridge xks --listen {_free_port()})", 1)
    return script.replace("0.0.0.0", "127.0.0.1")  # noqa: S104


def _as_for_a_user(output: str, ports: dict[str, str]) -> str:
    """Remove the traces of the test's ports and JVM options."""
    output = re.sub(r"(?m)^Picked up JAVA_TOOL_OPTIONS: .*\n", "", output)
    return _replace_ports(output, {free: shown for shown, free in ports.items()})


_OFFSETS = range(5, 200, 5)
"""Within the range of this process; clusters take the ports that follow the first one."""

_NEXT_OFFSETS = itertools.cycle(_OFFSETS)


@functools.cache
def _own_range() -> int:
    """Return the first of 200 ports. This process keeps it open, which tells other workers that all are taken."""
    for first in range(10_000, 30_000, 200):
        with contextlib.suppress(OSError):
            socket.create_server(("127.0.0.1", first)).detach()
            return first
    raise AssertionError("no range of ports is free")


def _free_port() -> str:
    """Return one below the range from which the system serves other tests, which could get it before its server."""
    for _ in _OFFSETS:
        port = _own_range() + next(_NEXT_OFFSETS)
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
    """A reader who has installed the command.

    Attributes:
        folder: where the terminal starts; the home folder is in it.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def types(self, *commands: str | Step) -> str:
        """Type commands in a new terminal. All must succeed, and each step must print what its page shows.

        Returns:
            The standard output of the commands whose output no page shows.
        """
        lines = [_STOP_AT_A_FAILURE]
        shown = {}
        for number, command in enumerate(commands):
            if isinstance(command, str):
                lines.append(command)
            elif command.output is None:
                lines.append(command.script)
            else:
                file = self.folder / f".output-{number}"
                file.write_text("")
                shown[file] = command.output
                lines.append(f"{{\n{command.script}\n}} >>{file} 2>&1")

        ports = {port: _free_port() for port in _SHOWN_PORTS}
        run = self._run(_beside_others("\n".join(lines), ports))
        outputs = {file: _as_for_a_user(file.read_text(), ports) for file in shown}
        assert run.returncode == 0, run.stdout[-2000:] + "".join(outputs.values())[-2000:] + run.stderr[-3000:]

        for file, block in shown.items():
            block.assert_shows(outputs[file])
        return run.stdout

    def _run(self, commands: str) -> subprocess.CompletedProcess[str]:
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
        script.write_text(commands)
        return subprocess.run(
            ["bash", "--norc", "--noprofile", script],
            cwd=self.folder,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )


@contextmanager
def reader(*, in_a_clone: bool = False) -> Iterator[Reader]:
    """Give a reader a new folder and an empty home folder; servers end with them."""
    folder = Path(tempfile.mkdtemp(prefix="docs-", dir="/tmp"))  # sockets have short paths
    try:
        _link_the_packages(folder)
        if in_a_clone:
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
    for name in _CHECKOUT:
        (folder / name).symlink_to(ROOT / name)


def _link_the_packages(folder: Path) -> None:
    own = Path(".venv/bin")
    (folder / own).mkdir(parents=True)
    for parent in (own.parent, own):
        for entry in (ROOT / parent).iterdir():
            link = folder / parent / entry.name
            if not link.exists() and entry.name != "hsmbridge":
                link.symlink_to(entry)
