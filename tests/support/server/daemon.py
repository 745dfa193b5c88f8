"""Daemons as real processes, and probes for processes."""

import json
import os
import re
import shutil
import signal
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Any

from bridge.engine import Session
from bridge.store import open_home
from support import forking
from support.cli.command import clean_environment
from support.server.peer import Ended, Peer
from support.short_folder import short_folder
from support.users import PASSWORDS, log_in
from support.waiting import PATIENCE, until

MAIN = "import runpy; runpy.run_module('bridge.cli', run_name='__main__')"


class Daemon:
    """``hsmbridge serve`` over one home, in the foreground of a process of its own."""

    def __init__(self, home: Path, *options: str, **environment: str) -> None:
        self.home = home
        self.options = options
        self.environment = environment
        self.errors = home / "stderr.txt"
        self.prelude = ""  # Python code that runs before the command
        self.process: forking.Process | None = None

    @property
    def socket(self) -> Path:
        return self.home / "engine.sock"

    def start(self) -> None:
        """Start it and wait until it answers."""
        program = ["-c", f"{self.prelude}\n{MAIN}"] if self.prelude else ["-m", "bridge.cli"]
        environment = clean_environment(self.home, self.environment)
        with self.errors.open("ab") as errors:
            command = [*program, "serve", "--foreground", *self.options]
            self.process = forking.start(command, environment, stderr=errors.fileno())
        until(self._answers, "the daemon answers")

    def _answers(self) -> bool:
        assert self.process is not None
        assert self.process.poll() is None, self.errors.read_text()
        try:
            with self.peer() as peer:
                return bool(peer.call("info"))
        except OSError, Ended:
            return False

    def stop(self) -> None:
        """Stop it as systemd does; it must exit cleanly."""
        assert self.process is not None
        self.process.send_signal(signal.SIGTERM)
        assert self.process.wait(PATIENCE) == 0, self.errors.read_text()
        self.process = None
        errors = self.errors.read_text()
        assert "Traceback" not in errors, errors

    def kill(self) -> None:
        """Kill the supervisor; the serving process must exit by itself."""
        assert self.process is not None
        self.process.kill()
        self.process.wait()
        self.process = None

    def kill_and_start(self) -> None:
        self.kill()
        time.sleep(0.5)
        self.start()

    def facts(self) -> Any:
        """Return its status file."""
        return json.loads((self.home / "serve.json").read_text())

    def server(self) -> int:
        """Return the id of the serving process."""
        return int(self.facts()["worker"])

    def pids(self) -> list[int]:
        """Return the process ids of all its processes, the started one first."""
        assert self.process is not None
        return [self.process.pid, *descendants(self.process.pid)]

    def peer(self, **options: Any) -> Peer:
        """Connect, and open a session."""
        return Peer.unix(self.socket).open_session(**options)

    def alice(self, **options: Any) -> Peer:
        """Connect, and log alice in."""
        return Peer.unix(self.socket).open_session(("alice", PASSWORDS["alice"]), **options)

    def assert_serves(self) -> None:
        with self.alice() as peer:
            assert peer.call("random", 1)

    def kill_server(self) -> None:
        """Kill the serving process, and wait for its successor."""
        killed = self.server()
        os.kill(killed, signal.SIGKILL)
        until(lambda: self.server() != killed, "it is replaced")


@contextmanager
def short_home(pristine: Path) -> Iterator[Path]:
    """Copy a home to where its path is short enough for a Unix socket, and remove the copy at the end."""
    with short_folder() as home:
        shutil.copytree(pristine, home, dirs_exist_ok=True)
        yield home


@contextmanager
def running(pristine: Path, *options: str, **environment: str) -> Iterator[Daemon]:
    """Start a daemon over a home of its own, and stop it at the end if it is still there."""
    with short_home(pristine) as home, serving(Daemon(home, *options, **environment)) as daemon:
        yield daemon


@contextmanager
def serving(daemon: Daemon) -> Iterator[Daemon]:
    """Start a daemon, and stop it at the end if it is still there."""
    daemon.start()
    try:
        yield daemon
    except BaseException:
        if daemon.process is not None:
            daemon.process.terminate()
            daemon.process.wait()
        raise
    if daemon.process is not None:
        daemon.stop()


@contextmanager
def admin_session(home: Path) -> Iterator[Session]:
    """Open a home in this process, and log the admin in."""
    with closing(open_home(home)) as hsm:
        yield log_in(hsm, "admin")


@contextmanager
def changed_settings(daemon: Daemon, **changed: bool) -> Iterator[None]:
    """Change settings as `hsmbridge configure` does, and change them back."""
    with admin_session(daemon.home) as admin:
        admin.configure(**changed)
        yield
        admin.configure(**{name: not value for name, value in changed.items()})


@contextmanager
def with_constants(pristine: Path, *options: str, constants: str) -> Iterator[Daemon]:
    """Run a daemon after assignments to constants of ``accept_loop`` and ``supervisor``, to shorten its waits."""
    with short_home(pristine) as home:
        daemon = Daemon(home, *options)
        daemon.prelude = f"from bridge.server import accept_loop, supervisor; {constants}"
        with serving(daemon):
            yield daemon


def descendants(pid: int) -> list[int]:
    """Return the ids of a process's children, their children, and so on, zombies included."""
    # Ask each process for its parent. /proc lists children by thread, and those lists go when their threads end.
    children = defaultdict(list)
    for name in filter(str.isdigit, os.listdir("/proc")):
        with suppress(FileNotFoundError, ProcessLookupError, PermissionError):  # it has ended, or is hidden
            _state, parent, *_ = Path(f"/proc/{name}/stat").read_bytes().rpartition(b") ")[2].split()
            children[int(parent)].append(int(name))

    def below(parent: int) -> list[int]:
        return [each for child in children[parent] for each in (child, *below(child))]

    return below(pid)


def is_alive(pid: int) -> bool:
    """Return whether a process exists and is not a zombie; one with threads is alive until the last has exited."""
    try:
        is_zombie = Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] == "Z"
        return not is_zombie or len(os.listdir(f"/proc/{pid}/task")) > 1
    except FileNotFoundError, ProcessLookupError:
        return False


def memory(pid: int) -> int:
    """Return a process's anonymous memory in bytes, including pages shared since a fork; raises ProcessLookupError."""
    with suppress(FileNotFoundError):
        if found := re.search(r"^Anonymous: +(\d+) kB", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.MULTILINE):
            return int(found[1]) * 1024
    raise ProcessLookupError


def open_files(pid: int) -> list[str]:
    """Return the targets of a process's descriptors."""
    targets = []
    for descriptor in Path(f"/proc/{pid}/fd").iterdir():
        with suppress(FileNotFoundError):
            targets.append(os.readlink(descriptor))
    return targets


def sockets(pid: int) -> int:
    return sum(target.startswith("socket:") for target in open_files(pid))
