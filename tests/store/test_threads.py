"""Many threads with one HSM."""

import sys
import time
from concurrent.futures import Future, ThreadPoolExecutor, wait
from functools import partial
from types import FrameType

import pytest

from bridge.engine import Attribute, MechanismType, Session
from support.engine.samples import in_threads, new_aes, new_pair
from support.tampering import DIGEST
from support.users import log_in

ECDSA = MechanismType.ECDSA


@pytest.mark.parametrize("seconds", [0.4, pytest.param(120, marks=pytest.mark.soak)])
def test_key_stays_usable_while_it_changes(hsm, fast_thread_switches, seconds):
    session = log_in(hsm, "alice")
    _, private = new_pair(session, TOKEN=True, LABEL="0")
    end = time.monotonic() + seconds

    def change() -> None:
        while time.monotonic() < end:
            session.set_attributes(private, {Attribute.LABEL: str(time.monotonic())})

    def use() -> None:
        while time.monotonic() < end:
            session.attributes(private)
            assert session.find({Attribute.SIGN: True}) == [private]

    assert not any(in_threads(change, use, use, use))


def test_key_is_available_at_every_line_of_an_update(hsm):
    """A thread that just found its state current reads the key next, whatever other threads do in between."""
    session = log_in(hsm, "alice")
    _, private = new_pair(session, TOKEN=True, LABEL="before")
    readers: list[Future] = []

    def trace(frame: FrameType, event: str, _: object) -> object:
        if frame.f_code.co_name != "_apply":
            return None
        if event == "line":
            readers.append(pool.submit(hsm.get, private))
            wait(readers[-1:], 0.02)
        return trace

    with ThreadPoolExecutor(100) as pool:
        sys.settrace(trace)
        try:
            session.set_attributes(private, {Attribute.LABEL: "after"})
        finally:
            sys.settrace(None)
    assert readers
    assert all(reader.result() for reader in readers)


def test_concurrent_threads_make_a_session_key_persistent_once(session):
    for _ in range(5):
        handle = new_aes(session)
        assert not any(in_threads(*[partial(session.set_attributes, handle, {Attribute.TOKEN: True})] * 4))
        assert session.find({}).count(handle) == 1
        assert session.attributes(handle)[Attribute.TOKEN] is True


def test_closing_a_session_in_use_gives_only_hsm_errors(hsm):
    for _ in range(10):
        session = log_in(hsm, "alice")
        _, private = new_pair(session)

        def use(session: Session = session, private: int = private) -> None:
            while True:
                session.sign(private, ECDSA, DIGEST)
                session.find({})

        *codes, closed = in_threads(use, use, session.close)
        assert closed is None
        assert {code.name for code in codes} <= {"SESSION_CLOSED", "OBJECT_HANDLE_INVALID", "USER_NOT_LOGGED_IN"}
    assert log_in(hsm, "alice").find({}) == []
