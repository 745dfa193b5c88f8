"""The lock of a cluster."""

import threading
from collections.abc import Callable

from bridge.cluster import hsm_lifecycle, interprocess_lock
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine import ReturnCode
from support.engine.samples import refused
from support.tampering import guess_password
from support.users import log_in


def finishes_while_locked(work: Callable[[], object], lock: InterProcessLock, seconds: float) -> bool:
    """Return whether work in another thread finishes while this one holds the lock."""
    thread = threading.Thread(target=work)
    with lock:
        thread.start()
        thread.join(seconds)
        ended = not thread.is_alive()
    thread.join()
    return ended


def test_wrong_password_is_counted_without_the_clusters_lock(cluster, second):
    """Counting holds the HSM's lock, and the cluster's must never be taken after it."""
    hsm_lifecycle.stop(cluster, second)
    session = cluster.open_session()
    assert finishes_while_locked(lambda: guess_password(cluster), cluster.lock, 5)
    assert [user.failures for user in session.users() if user.name == "alice"] == [1]


def test_operation_on_all_hsms_waits_for_the_lock(cluster, home, second):
    """Otherwise two could use one approval, each at another HSM."""
    admin = log_in(cluster, "admin")
    assert not finishes_while_locked(lambda: admin.configure(clear_extraction=True), InterProcessLock(home), 0.05)
    assert [hsm.settings.clear_extraction for hsm in cluster.reachable_hsms()] == [True, True]


def test_fork_does_not_own_its_parents_lock(tmp_path):
    lock = InterProcessLock(tmp_path)
    lock.__enter__()
    lock.renew_locks()  # as a fork does
    InterProcessLock(tmp_path).if_free().close()
    with lock, refused(ReturnCode.FUNCTION_FAILED):
        InterProcessLock(tmp_path).if_free()


def test_waiting_times_out(tmp_path, monkeypatch):
    """A process may be suspended while it has the lock."""
    monkeypatch.setattr(interprocess_lock, "_TIMEOUT_SECONDS", 0.01)
    with InterProcessLock(tmp_path), refused(ReturnCode.FUNCTION_FAILED, "too long"), InterProcessLock(tmp_path):
        pass
    with InterProcessLock(tmp_path):
        pass
