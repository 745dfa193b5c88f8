"""Return a test's cluster to an earlier state, while programs stay connected to it and logged in."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.cluster.operation_counts import COUNT_FILES
from bridge.engine import HsmError, ReturnCode
from bridge.engine.state.checkpoints import CheckpointStack, Level
from bridge.engine.state.membership import Membership, Power
from bridge.locate.rules import RULES
from bridge.server import home_lock, metrics
from bridge.store import Passphrase, passphrase_from_environment, require_home
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import AS_AWS, GENERATION
from bridge.store.disk.sqlite import DATABASE
from bridge.store.home import stored_counts
from bridge.store.home.hsms import HSMS, hsm_folders, keep_files, remove_files
from bridge.store.home.opening import read_master_key
from bridge.store.home.presence import LOGINS, revoke_logins
from bridge.store.home.snapshots import Snapshot, Snapshots
from bridge.system.closing import close_on_error
from bridge.system.files import OWNER_ONLY, remove_folder
from bridge.testing.temporary_folder import stop_daemons

_OF_CLUSTER = (AS_AWS, *COUNT_FILES)
"""The beginnings of the names of a home's files that hold state of its cluster."""

_OF_HSMS = {DATABASE, f"{DATABASE}-wal", f"{DATABASE}-shm", GENERATION, HSMS, LOGINS, stored_counts.FOLDER}
_OF_DAEMON = {home_lock.LOCK, home_lock.RECORD, metrics.FILE, metrics.SESSIONS, f"{metrics.SESSIONS}.new"}
_IN_USE = {*_OF_HSMS, *_OF_DAEMON, *(RULES[f"file.{name}"] for name in ("socket", "port", "test_identity"))}
"""The files and folders that programs keep open."""

_FIRST_LEVEL = Level(1)
"""That of the first checkpoint that a home ever has."""


class Checkpoint(NamedTuple):
    """The state of a cluster: its HSMs by folder, and the home's files by name."""

    hsms: Mapping[Path, Snapshot]
    files: Mapping[str, bytes]


class Checkpoints:
    """A stack of states of the cluster in a home. A home has one at a time. Not thread-safe.

    Going back undoes the changes of keys, session keys, certificates, users, quorum tokens, settings, the strict mode
    and faults on every HSM, and brings back the same HSMs. Keys keep their handles, and no handle is used again.
    The logins of the users that it removes end, and no restore brings them back.

    These stay as they are: other logins, the counts for the report, and the records of AWS's API. Only :meth:`rewind`
    undoes the changes of the audit log, and of the home's other files. A session gets its session keys back only if
    their owner is logged in to it.

    All methods raise as :func:`bridge.store.open_home`.
    """

    def __init__(
        self, home: Path, passphrase: Passphrase = passphrase_from_environment, first: Checkpoint | None = None
    ) -> None:
        """Remember the present state for :meth:`reset`, or the ``first`` one from :func:`first_checkpoint`."""
        with translate_errors(home):
            require_home(home)
            self._master_key = read_master_key(home, passphrase)

        self._home = home
        self._lock = InterProcessLock(home)
        self._hsms: dict[Path, Snapshots] = {}
        self._checkpoints: list[Checkpoint] = []
        self._levels: list[Level] = []
        self._closed = False

        if first is None:
            with close_on_error(self):
                self.save()
        else:
            self._checkpoints.append(first)
            self._levels.append(_FIRST_LEVEL)

    def save(self) -> None:
        """Add a checkpoint."""
        with self._locked():
            hsms = {folder: hsm.take() for folder, hsm in self._hsms.items()}
            for folder in hsms.keys() - self._needed_folders():
                keep_files(folder, True)

            checkpoint = Checkpoint(hsms, _read_files(self._home))
            self._announce([*self._levels, Level(self._next_revision())])
            self._checkpoints.append(checkpoint)

    def restore(self) -> set[int]:
        """Return to the last checkpoint, and drop it. The result has the persistent keys that this removes.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if there is none; ``DEVICE_REMOVED`` if the files of one of its HSMs are gone.
        """
        if len(self._checkpoints) < 2:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, "There is no checkpoint to restore: save one first.")

        with self._locked():
            removed = self._return_to(self._checkpoints[-1])
            self._announce(self._levels[:-1])
            self._checkpoints.pop()
        return removed

    def rewind(self, *, has_sessions: bool) -> set[int]:
        """Return to the last checkpoint that was saved, and keep it. The home keeps no trace of what came after.

        Args:
            has_sessions: whether a session may have session keys. Telling it makes every program read the HSMs again.

        Returns:
            The persistent keys that this removes.

        Raises:
            HsmError: ``DEVICE_REMOVED`` if the files of one of its HSMs are gone.
        """
        with self._locked():
            for hsm, snapshot in self._hsms_of(self._checkpoints[-1]):
                hsm.rewind_audit(snapshot)
            _remove_folders(self._home)
            _write_files(self._home, self._checkpoints[-1].files)
            removed = self._return_to(self._checkpoints[-1])
            if has_sessions:
                self._announce([*self._levels[:-1], Level(self._next_revision())])
        return removed

    def reset(self) -> None:
        """Return to the state at construction. The checkpoints stay, so that a later restore undoes this too.

        Raises:
            HsmError: ``DEVICE_REMOVED`` if the files of one of the first HSMs are gone.
        """
        with self._locked():
            self._return_to(self._checkpoints[0])
            *earlier, last = self._levels
            self._announce([*earlier, last._replace(resets=last.resets + 1)])

    def close(self) -> None:
        """Forget the checkpoints, and leave the cluster as it is. Closing twice is harmless."""
        self._closed = True
        while self._hsms:
            folder, hsm = self._hsms.popitem()
            hsm.close()
            keep_files(folder, False)

    @contextmanager
    def _locked(self) -> Iterator[None]:
        """Keep others from copying keys and from changing the list of HSMs, and read their changes so far."""
        with translate_errors(self._home), self._lock:
            if self._closed:
                raise HsmError(ReturnCode.SESSION_CLOSED, f"The checkpoints of {self._home} are closed.")

            folders = hsm_folders(self._home)
            for folder in self._hsms.keys() - set(folders):
                self._hsms.pop(folder).close()
            for folder in folders:
                if folder not in self._hsms:
                    self._hsms[folder] = Snapshots(folder, self._master_key)
                self._hsms[folder].refresh()

            yield

    def _needed_folders(self) -> set[Path]:
        return {folder for checkpoint in self._checkpoints for folder in checkpoint.hsms}

    def _hsms_of(self, checkpoint: Checkpoint) -> list[tuple[Snapshots, Snapshot]]:
        if deleted := checkpoint.hsms.keys() - self._hsms.keys():
            folder = deleted.pop()
            raise HsmError(ReturnCode.DEVICE_REMOVED, f"The HSM in {folder} cannot come back: its files were deleted.")
        return [(self._hsms[folder], snapshot) for folder, snapshot in checkpoint.hsms.items()]

    def _return_to(self, checkpoint: Checkpoint) -> set[int]:
        removed = set[int]()
        for hsm, snapshot in self._hsms_of(checkpoint):
            removed |= hsm.rewind(snapshot)
        self._restore_memberships(checkpoint)
        _write_files(self._home, checkpoint.files, _OF_CLUSTER)
        users = {user for folder in checkpoint.hsms for user in self._hsms[folder].users}
        revoke_logins(self._home, except_of=users)

        for folder in self._hsms.keys() - self._needed_folders():
            self._hsms.pop(folder).close()
            keep_files(folder, False)
            remove_files(folder)
        return removed

    def _restore_memberships(self, checkpoint: Checkpoint) -> None:
        """Give each HSM its earlier power and faults, and remove the newer HSMs from the cluster."""
        wanted = {folder: replace(hsm.membership, power=Power.REMOVED) for folder, hsm in self._hsms.items()}
        wanted |= {folder: snapshot.membership for folder, snapshot in checkpoint.hsms.items()}
        if all(_is_same_place(hsm.membership, wanted[folder]) for folder, hsm in self._hsms.items()):
            return

        # The number of a removed HSM stays taken, and with it the handles of its keys.
        last = max(max(hsm.membership.number, hsm.membership.last) for hsm in self._hsms.values())
        # Twice: a program that reloads in between stops watching the HSMs that are not back yet.
        for _ in range(2):
            for folder, hsm in self._hsms.items():
                hsm.change_membership(wanted[folder], last)

    def _next_revision(self) -> int:
        return 1 + max(hsm.stack.revision for hsm in self._hsms.values())

    def _announce(self, levels: Sequence[Level]) -> None:
        """Tell the processes that hold session keys."""
        restart = max(hsm.stack.restart for hsm in self._hsms.values())
        stack = CheckpointStack(self._next_revision(), tuple(levels), restart)
        for hsm in self._hsms.values():
            hsm.put(stack)
        self._levels = list(levels)


def first_checkpoint(home: Path, hsms: Mapping[Path, Snapshot]) -> Checkpoint:
    """Return the checkpoint of a new copy of a home, without opening its HSMs: most tests never go back.

    The original must have had :class:`Checkpoints` once, and no further checkpoint, so that programs know this one.
    """
    for folder in hsms:
        keep_files(folder, True)
    return Checkpoint(hsms, _read_files(home))


def _entries(home: Path) -> list[os.DirEntry[str]]:
    return [entry for entry in os.scandir(home) if entry.name not in _IN_USE]


def _read_files(home: Path, beginnings: tuple[str, ...] = ("",)) -> dict[str, bytes]:
    chosen = [entry for entry in _entries(home) if entry.name.startswith(beginnings)]
    return {entry.name: Path(entry).read_bytes() for entry in chosen if entry.is_file(follow_symlinks=False)}


def _write_files(home: Path, files: Mapping[str, bytes], beginnings: tuple[str, ...] = ("",)) -> None:
    present = _read_files(home, beginnings)
    for name in present.keys() - files.keys():
        (home / name).unlink()
    for name, content in files.items() - present.items():
        if name.startswith(beginnings):
            (home / name).touch(OWNER_ONLY)
            (home / name).write_bytes(content)


def _remove_folders(home: Path) -> None:
    """Remove all that is not a plain file. A folder may be a further home with a daemon."""
    for entry in _entries(home):
        if entry.is_dir(follow_symlinks=False):
            stop_daemons(Path(entry))
            remove_folder(Path(entry))
        elif not entry.is_file(follow_symlinks=False):
            os.unlink(entry)


def _is_same_place(one: Membership, other: Membership) -> bool:
    return replace(one, revision=other.revision, last=other.last) == other
