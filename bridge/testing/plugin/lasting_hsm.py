"""Roll back an HSM that tests use one after another."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Mapping
from contextlib import closing, suppress
from functools import cached_property
from pathlib import Path
from typing import NamedTuple, override

from bridge.engine.findings.observations import Observation
from bridge.engine.fork_safety import Locking, renew_locks_in_forks
from bridge.locate.rules import RULES
from bridge.server import home_lock, metrics
from bridge.store.disk.layout import GENERATION
from bridge.store.disk.sqlite import DATABASE
from bridge.store.home import stored_counts
from bridge.store.home.hsms import HSMS
from bridge.store.home.presence import LOGINS
from bridge.system import real_time
from bridge.system.files import OWNER_ONLY, remove_folder
from bridge.testing.network_access import CERTIFICATES
from bridge.testing.plugin.fixture_hsm import TestHsm
from bridge.testing.plugin.java_sessions import JavaSessions
from bridge.testing.temporary_folder import stop_daemons

_OF_HSMS = {DATABASE, f"{DATABASE}-wal", f"{DATABASE}-shm", GENERATION, HSMS, LOGINS, stored_counts.FOLDER}
_OF_DAEMON = {home_lock.LOCK, home_lock.RECORD, metrics.FILE, metrics.SESSIONS, f"{metrics.SESSIONS}.new", CERTIFICATES}
_IN_USE = {*_OF_HSMS, *_OF_DAEMON, RULES["file.socket"], RULES["file.port"]}

_DISCONNECT_SECONDS = 0.5
_PAUSE_SECONDS = 0.0002


class _Level(NamedTuple):
    """A checkpoint: the scope that it lasts for, and the home's files by name."""

    scope: object
    files: Mapping[str, bytes]


class LastingHsm(Locking):
    """It is always at a checkpoint when a test begins. The methods raise HsmError or OSError if its home is damaged.

    Attributes:
        is_used: whether it may differ from that checkpoint.
    """

    def __init__(self, hsm: TestHsm, *, is_first: bool) -> None:
        self.hsm = hsm
        self.is_first = is_first
        self._levels: list[_Level] = []
        self._ended = set[object]()
        self._traffic = 0
        self._connections = 0
        renew_locks_in_forks(self)
        self.keep(None)

    @override
    def renew_locks(self) -> None:
        self.is_used = True  # an earlier fork may have crashed in its test

    @cached_property
    def java(self) -> JavaSessions:
        """The sessions of this process's JVM, which must be running."""
        return self.hsm.parts.enter_context(closing(JavaSessions(self.hsm.home)))

    def take(self) -> Counter[Observation]:
        """Return the observations since the last call. Kept sessions are the only way here, so this is mostly quick."""
        traffic = self._traffic
        self._traffic = self._scalar(metrics.Scalar.BYTES_IN)
        if traffic == self._traffic and not ("java" in vars(self) and self.java.are_awake()):
            return Counter()

        self.is_used = True
        return self.hsm.observations(take=True)

    def _scalar(self, name: metrics.Scalar) -> int:
        with suppress(FileNotFoundError):  # it has had no daemon
            return metrics.read_scalars(self.hsm.home / metrics.FILE)[name]
        return 0

    def wait_for_disconnects(self) -> None:
        """Give the daemon a moment to record the ends of a test's clients. A client may also stay connected."""
        before = self._connections
        end = real_time.monotonic() + _DISCONNECT_SECONDS
        while (connections := self._scalar(metrics.Scalar.CONNECTIONS)) > before and real_time.monotonic() < end:
            real_time.sleep(_PAUSE_SECONDS)
        self._connections = connections

    def keep(self, scope: object) -> None:
        """Add a checkpoint, unless nothing has happened."""
        if self.is_used:
            self.hsm.checkpoints.save()
            self._levels.append(_Level(scope, _read_files(self.hsm.home)))
            self._connections = self._scalar(metrics.Scalar.CONNECTIONS)
            self.is_used = False

    def end_scope(self, scope: object) -> None:
        """Drop the checkpoints of a scope. If one that began later goes on, both end together."""
        if all(level.scope is not scope for level in self._levels):
            return

        self._ended.add(scope)
        if self._levels[-1].scope not in self._ended:
            self.keep(self._levels[-1].scope)
            return

        while self._levels[-1].scope in self._ended:
            self._levels.pop()
            self.hsm.checkpoints.restore()
        self.is_used = True
        self.roll_back()

    def roll_back(self) -> None:
        """Return to the last checkpoint, unless nothing has happened."""
        if not self.is_used:
            return

        self.hsm.end_test()
        _restore_files(self.hsm.home, self._levels[-1].files)
        removed = self.hsm.checkpoints.rewind(has_sessions=self._scalar(metrics.Scalar.CONNECTIONS) > 0)
        if "java" in vars(self):
            self.java.rest(removed)

        self.hsm.serve_again()
        self.is_used = False

    def close(self) -> None:
        """Remove the HSM. Closing twice is harmless."""
        self.hsm.remove()


def _read_files(home: Path) -> dict[str, bytes]:
    entries = [entry for entry in os.scandir(home) if entry.name not in _IN_USE]
    return {entry.name: Path(entry).read_bytes() for entry in entries if entry.is_file(follow_symlinks=False)}


def _restore_files(home: Path, files: Mapping[str, bytes]) -> None:
    present = _read_files(home)
    for entry in list(os.scandir(home)):
        if entry.name in _IN_USE or (entry.name in present and entry.name in files):
            continue
        if entry.is_dir(follow_symlinks=False):
            stop_daemons(Path(entry))
            remove_folder(Path(entry))
        else:
            os.unlink(entry)

    for name, content in files.items() - present.items():
        (home / name).touch(OWNER_ONLY)
        (home / name).write_bytes(content)
