"""The processes above this one, on Linux and macOS."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

_MAX_DEPTH = 64
_MAX_PID_DIGITS = 9
_START_TIME_FIELD = 17  # in /proc/PID/stat, counted from the field after the parent
_PS_SECONDS = 10.0
_WORDS_OF_A_DATE = 5  # as in "Sun Dec 27 14:14:05 2026"


class Process(NamedTuple):
    """A running process. ``started`` is the system's text for its start, which tells it from a later one."""

    pid: int
    parent: int
    started: str
    command: Sequence[str]

    @property
    def identity(self) -> str:
        """A text that no other process of this machine has."""
        return f"{self.pid} {self.started}"

    @property
    def name(self) -> str:
        """The name of its program; a login shell has no dash here."""
        if not self.command:
            return ""
        return os.path.basename(self.command[0]).removeprefix("-")


def ancestors() -> list[Process]:
    """Return the processes above this one, the parent first, as far as the system shows them."""
    found: list[Process] = []
    process = find_process(os.getppid())
    while process is not None and len(found) < _MAX_DEPTH:
        found.append(process)
        process = find_process(process.parent)
    return found


def find_process(pid: int) -> Process | None:
    """Return a process; None if it has ended or is hidden."""
    if pid <= 0:
        return None

    try:
        if os.path.exists("/proc/self/stat"):
            return from_proc(pid)
        return from_ps(pid)
    except (OSError, ValueError, IndexError, subprocess.SubprocessError):
        return None


def is_running(identity: str) -> bool:
    """Return whether the process with this :attr:`Process.identity` still runs."""
    pid, _, _ = identity.partition(" ")
    if not pid.isdecimal() or len(pid) > _MAX_PID_DIGITS:
        return False

    process = find_process(int(pid))
    return process is not None and process.identity == identity


def from_proc(pid: int) -> Process | None:
    """Read a process from Linux's files, see proc(5); None for a zombie.

    Raises:
        OSError: if it has ended or is hidden.
    """
    folder = Path("/proc", str(pid))
    # The second field is a name in parentheses, which may contain anything.
    _, _, after_name = (folder / "stat").read_bytes().rpartition(b")")
    state, parent, *others = after_name.decode().split()
    if state == "Z":
        return None

    boot = Path("/proc/sys/kernel/random/boot_id")
    boot_id = ""
    if boot.exists():
        boot_id = boot.read_text()[:8]

    ticks = others[_START_TIME_FIELD]
    command = os.fsdecode((folder / "cmdline").read_bytes()).removesuffix("\0").split("\0")
    return Process(pid, int(parent), f"{boot_id}+{ticks}", command)


def from_ps(pid: int) -> Process | None:
    """Ask ``ps`` for a process; None for a zombie. An argument with spaces becomes several.

    Raises:
        subprocess.SubprocessError: if it has ended, or ``ps`` does not answer.
    """
    command = ["/bin/ps", "-ww", "-o", "state=", "-o", "ppid=", "-o", "lstart=", "-o", "command=", "-p", str(pid)]
    answer = subprocess.run(
        command, env={"LC_ALL": "C", "TZ": "UTC"}, capture_output=True, check=True, timeout=_PS_SECONDS
    )

    state, parent, *others = os.fsdecode(answer.stdout).split()
    if state.startswith("Z"):
        return None
    return Process(pid, int(parent), " ".join(others[:_WORDS_OF_A_DATE]), others[_WORDS_OF_A_DATE:])
