"""The shared counter that shows whether the database has changed."""

import threading
from contextlib import closing
from unittest.mock import patch

import pytest

from bridge.engine import Attribute, HsmError, ReturnCode
from bridge.store.database.change_counter import ChangeCounter
from bridge.store.database.database import Database
from support import forking
from support.engine.samples import in_threads, new_aes, refused
from support.tampering import execute, opened
from support.users import log_in


def test_a_link_is_not_followed(home, tmp_path):
    target = tmp_path / "target"
    target.write_bytes(b"precious")
    (home / "generation").unlink()
    (home / "generation").symlink_to(target)
    with pytest.raises(HsmError), opened(home):
        pass
    assert target.read_bytes() == b"precious"


@pytest.mark.parametrize("damage", [-3, -1, 1, 5, 1000, b"", b"\x01" * 7, b"\x01" * 9])
def test_wrong_counter_after_a_crash_does_no_harm(home, damage):
    """It is behind after a power loss, ahead after a writer's death, or the file has another length."""
    with opened(home) as hsm:
        for _ in range(4):
            new_aes(log_in(hsm, "alice"), TOKEN=True)
    with closing(ChangeCounter(home / "generation")) as counter:
        if isinstance(damage, bytes):
            (home / "generation").write_bytes(damage)
        else:
            counter.set(counter.get() + damage)

    with opened(home) as one, opened(home) as two:
        writer = log_in(one, "alice")
        reader = log_in(two, "alice")
        for _ in range(3):
            handle = new_aes(writer, TOKEN=True)
            assert reader.attributes(handle)
            writer.destroy(handle)
            with refused(ReturnCode.OBJECT_HANDLE_INVALID):
                reader.attributes(handle)


def test_using_a_key_does_not_read_the_database(session):
    handle = new_aes(session, TOKEN=True)
    session.attributes(handle)
    with patch.object(Database, "_connection", side_effect=AssertionError):
        assert session.attributes(handle)[Attribute.VALUE_LEN] == 32


def test_counter_equals_the_committed_generation(session, home):
    with closing(ChangeCounter(home / "generation")) as counter:
        for _ in range(3):
            handle = new_aes(session, TOKEN=True)
            with refused(ReturnCode.ATTRIBUTE_READ_ONLY):
                session.set_attributes(handle, {Attribute.LOCAL: False})
            assert execute(home, "SELECT generation FROM hsm") == [(counter.get(),)]


def test_change_after_removal_of_the_counter_does_not_deadlock(home, monkeypatch):
    monkeypatch.setattr("bridge.store.disk.sqlite._WAIT_SECONDS", 0.5)
    with opened(home) as hsm, opened(home) as other:
        session = log_in(hsm, "alice")
        reader = log_in(other, "alice")
        handle = new_aes(session, TOKEN=True)
        assert reader.attributes(handle)
        (home / "generation").unlink()
        session.destroy(handle)
        assert reader.find({}) == []


@pytest.mark.usefixtures("fast_thread_switches")
def test_threads_survive_removal_of_the_counter(session, home):
    """Closing a descriptor twice could close another file."""
    handle = new_aes(session, TOKEN=True)
    done = threading.Event()

    def use() -> None:
        while not done.is_set():
            session.attributes(handle)

    def remove() -> None:
        for _ in range(15):
            (home / "generation").unlink(missing_ok=True)
            done.wait(0.02)
        done.set()

    assert not any(in_threads(remove, *[use] * 6))


def test_database_is_durable_and_overwrites_deleted_data(home):
    """It runs in another process, because the tests' own does not wait for the disk."""
    program = (
        "import sys; from pathlib import Path; from bridge.store.disk.sqlite import connect\n"
        "for name in ('journal_mode', 'synchronous', 'fullfsync', 'secure_delete', 'trusted_schema'):\n"
        "    print(*connect(Path(sys.argv[1])).execute(f'PRAGMA {name}').fetchone())"
    )
    assert forking.run(["-c", program, str(home / "hsm.db")], {}).stdout.split() == ["wal", "2", "1", "1", "0"]
