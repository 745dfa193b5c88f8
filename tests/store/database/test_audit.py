"""The stored audit log: it has no gaps, and every change to it is detected."""

import sqlite3
import threading
from collections import Counter
from collections.abc import Callable
from contextlib import closing
from itertools import islice
from pathlib import Path

import pytest

from bridge.engine import ReturnCode, Session
from bridge.engine.model.audit import Opcode
from bridge.store import read_audit, verify_audit
from store.processes import processes
from support.engine.samples import new_aes, refused
from support.tampering import WRONG_VALUES, assert_home_is_refused, execute, flip_bit, opened, tampered
from support.users import log_in


def verify(home: Path) -> int:
    return verify_audit(home, lambda: None)


def assert_first_wrong_record(home: Path, sequence: int) -> None:
    with refused(ReturnCode.DEVICE_ERROR, str(home), f"record {sequence} (0x{sequence:x})"):
        verify(home)


def assert_log_and_home_are_refused(home: Path, *texts: str) -> None:
    with refused(ReturnCode.DEVICE_ERROR, str(home), *texts):
        verify(home)
    assert_home_is_refused(home, *texts)


@pytest.fixture
def logged(home: Path) -> Path:
    """A closed home with ten records."""
    with opened(home) as hsm:
        session = log_in(hsm, "alice")
        new_aes(session, TOKEN=True)
        for _ in range(3):
            with refused(ReturnCode.OBJECT_HANDLE_INVALID):
                session.destroy(1)
    assert verify(home) == 10
    return home


@pytest.mark.parametrize("sequence", [0, 5, 9])
@pytest.mark.parametrize("column", ["content", "link"])
def test_changed_record_is_detected(logged, sequence, column):
    ((original,),) = execute(logged, f"SELECT {column} FROM audit WHERE sequence = {sequence}")
    for value in (*WRONG_VALUES, b"", *(flip_bit(original, at) for at in range(0, len(original), 7))):
        execute(logged, f"UPDATE audit SET {column} = ? WHERE sequence = {sequence}", [value])
        assert_first_wrong_record(logged, sequence)


@pytest.mark.parametrize(
    ("statement", "first"),
    [
        *((f"DELETE FROM audit WHERE sequence {sign} {first}", first) for first in (0, 4, 9) for sign in ("=", ">=")),
        ("UPDATE audit SET sequence = -1 WHERE sequence = 2", 0),
        ("UPDATE audit SET sequence = 10 WHERE sequence = 9", 9),
        ("UPDATE audit SET sequence = sequence + 100", 0),
        ("INSERT INTO audit SELECT 10, content, link FROM audit WHERE sequence = 9", 10),
        ("INSERT INTO audit SELECT -1, content, link FROM audit WHERE sequence = 0", 0),
        ("REPLACE INTO audit SELECT 9 - sequence, content, link FROM audit WHERE sequence IN (4, 5)", 4),
        ("UPDATE audit SET content = (SELECT content FROM audit WHERE sequence = 6) WHERE sequence = 7", 7),
    ],
)
def test_removed_moved_and_repeated_records_are_detected(logged, statement, first):
    execute(logged, statement)
    assert_first_wrong_record(logged, first)


@pytest.mark.parametrize("column", ["length", "reboots", "generation", "sealed"])
def test_changed_head_is_detected(logged, column):
    ((value,),) = execute(logged, f"SELECT {column} FROM audit_head")
    for other in {0, 3, "text", b"", -1, 2**62, flip_bit(value, 5) if column == "sealed" else value + 1} - {value}:
        with tampered(logged, f"UPDATE audit_head SET {column} = ?", [other]):
            assert_log_and_home_are_refused(logged)


@pytest.mark.parametrize(
    "statements",
    [
        "DELETE FROM audit_head",
        "INSERT INTO audit_head SELECT * FROM audit_head",
        "DELETE FROM audit; DELETE FROM audit_head",
        "DROP TABLE audit; DROP TABLE audit_head; UPDATE schema_version SET version = 2",
    ],
)
def test_log_cannot_be_restarted(logged, statements):
    for statement in statements.split(";"):
        execute(logged, statement)
    for _ in range(2):
        assert_log_and_home_are_refused(logged)


def roll_log_back(home: Path, act: Callable[[Session], object]) -> None:
    """Log in and act, then restore the earlier log with its head."""
    (head,) = execute(home, "SELECT * FROM audit_head")
    with opened(home) as hsm:
        act(log_in(hsm, "alice"))
    execute(home, "UPDATE audit_head SET length = ?, reboots = ?, generation = ?, sealed = ?", head)
    execute(home, "DELETE FROM audit WHERE sequence >= ?", head[:1])


def test_rollback_of_the_log_is_detected_only_if_the_state_changed(logged):
    """docs/reference/security.md names this limit."""
    roll_log_back(logged, Session.logout)
    assert verify(logged) == 10
    roll_log_back(logged, lambda session: new_aes(session, TOKEN=True))
    assert_log_and_home_are_refused(logged, "older")


def test_changed_head_stops_an_open_hsm(hsm, home):
    execute(home, "UPDATE audit_head SET length = length - 1")
    for _ in range(2):
        with refused(ReturnCode.DEVICE_ERROR, "audit log"):
            log_in(hsm, "alice")
        with refused(ReturnCode.DEVICE_ERROR):
            hsm.configure(clear_extraction=True)


def test_reading_starts_at_any_record_and_stops_at_an_unreadable_one(logged):
    for since in (0, 7, 10):
        assert [record.sequence for record in read_audit(logged, since)] == list(range(since, 10))
    execute(logged, "UPDATE audit SET content = '{}' WHERE sequence = 8")
    with refused(ReturnCode.DEVICE_ERROR, "record 8 (0x8)"):
        list(read_audit(logged))


def test_reading_waits_for_new_records(home, hsm):
    records = islice(read_audit(home, 5, pause=lambda: log_in(hsm, "alice")), 3)
    assert [record.event.opcode for record in records] == [Opcode.LOGIN] * 3


def test_records_of_processes_threads_and_forks_form_one_chain(home):
    with processes(home, 3) as several:
        for number, process in enumerate(several):
            process.begin("together", *(["aes", f"{number}-{n}", n % 2 == 0] for n in range(8)), *[["destroy", 1]] * 4)
        for process in several:
            process.end()
        several[0]("forked", ["aes", "in the child", False], ["aes", "in the parent", False])
    records = list(read_audit(home, 5))
    assert verify(home) == 5 + len(records)
    counts = Counter((record.event.opcode, record.event.response != 0) for record in records)
    assert counts == {(Opcode.LOGIN, False): 3, (Opcode.GENERATE_KEY, False): 26, (Opcode.TOMBSTONE_OBJECT, True): 12}
    # The processes overlapped, so the HSM started once.
    assert len({record.reboots for record in records}) == 1


def test_writer_waits_for_a_locked_database(home, session):
    with closing(sqlite3.connect(home / "hsm.db", isolation_level=None, check_same_thread=False)) as holder:
        holder.execute("BEGIN IMMEDIATE")
        timer = threading.Timer(0.1, holder.commit)
        timer.start()
        new_aes(session)
        timer.join()
    assert verify(home) == 7


def test_audit_record_alone_does_not_change_the_generation(home, hsm):
    before = execute(home, "SELECT * FROM hsm")
    log_in(hsm, "alice").logout()
    assert execute(home, "SELECT * FROM hsm") == before
    assert verify(home) == 7
