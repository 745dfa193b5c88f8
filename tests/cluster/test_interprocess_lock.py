"""Locks of a cluster: who waits for whom."""

from __future__ import annotations

import fcntl
import os
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from pathlib import Path

import pytest
from conftest import log_in
from engine.keys import refused

from bridge.cluster import Cluster, interprocess_lock, members
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine import HsmError, ReturnCode, Role


@pytest.fixture
def cluster(home: Path) -> Iterator[Cluster]:
    """A cluster of two HSMs."""
    with closing(Cluster(home)) as cluster:
        members.add(cluster)
        yield cluster


def ends(work: Callable[[], object], lock: InterProcessLock, seconds: float) -> bool:
    """Tell whether a thread ends while this one has a lock; it has ended afterwards."""
    thread = threading.Thread(target=work)
    with lock:
        thread.start()
        thread.join(seconds)
        ended = not thread.is_alive()
    thread.join()
    return ended


def test_a_wrong_password_waits_for_no_change_of_keys(cluster: Cluster) -> None:
    """Who counts it has a lock that a change of a key needs."""
    members.stop(cluster, "1")
    session = cluster.open_session()

    def guess() -> None:
        with suppress(HsmError):
            session.login(Role.CRYPTO_USER, "alice", b"wrong-password")

    assert ends(guess, cluster.lock, 5)
    assert [user.failures for user in session.users() if user.name == "alice"] == [1]


def test_commands_for_all_hsms_run_one_after_the_other(cluster: Cluster, home: Path) -> None:
    """Otherwise two could use one approval, each at another HSM."""
    admin = log_in(cluster, "admin")
    assert not ends(lambda: admin.configure(clear_extraction=True), InterProcessLock(home), 0.05)
    assert [hsm.settings.clear_extraction for hsm in cluster.reachable_hsms()] == [True, True]


def test_a_fork_has_no_lock_of_its_parent(tmp_path: Path) -> None:
    lock = InterProcessLock(tmp_path)
    lock.__enter__()
    lock.renew_locks()  # as a fork does
    descriptor = os.open(tmp_path, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        fcntl.flock(descriptor, fcntl.LOCK_UN)
        with lock, pytest.raises(BlockingIOError):
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    finally:
        os.close(descriptor)


def test_nobody_waits_for_ever(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A process may be suspended while it has the lock."""
    monkeypatch.setattr(interprocess_lock, "_TIMEOUT_SECONDS", 0.01)
    with InterProcessLock(tmp_path), refused(ReturnCode.FUNCTION_FAILED, "too long"), InterProcessLock(tmp_path):
        pass
    with InterProcessLock(tmp_path):
        pass
