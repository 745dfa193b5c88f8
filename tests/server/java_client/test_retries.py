"""The Java client's retries, time-outs, pool and interrupts, against a fake daemon."""

import socket
import time
from collections import Counter
from contextlib import closing
from itertools import groupby

import pytest

from bridge.engine import ReturnCode
from support.server.java_shell import BREAK, SIGN, SIGNATURE, Fake, Refused, Shell, scripted, silent
from support.server.peer import frame
from support.waiting import until

R = ReturnCode
NEW_KEY = ("generateKey", 1, {})


@pytest.mark.parametrize(
    ("command", "failure", "result"),
    [(SIGN, BREAK, SIGNATURE), (SIGN, R.DEVICE_BUSY, SIGNATURE), (NEW_KEY, R.DEVICE_BUSY, 7)],
    ids=["sign-broken", "sign-busy", "generate-busy"],
)
def test_a_safe_retry_succeeds(client, fake, connect, command, failure, result):
    connect(scripted(failure, failure, failure))
    assert client.call(*command) == result
    assert len(fake.requests) == 4
    assert fake.connections == (4 if failure == BREAK else 1)


@pytest.mark.parametrize(("code", "tries"), [(R.DEVICE_BUSY, 4), (R.KEY_HANDLE_INVALID, 1)])
def test_a_lasting_refusal_is_reported(client, fake, connect, code, tries):
    connect(scripted(*[code] * tries))
    assert client.refused(code, *SIGN) == "not now"
    assert client.call(*SIGN) == SIGNATURE
    assert fake.count("sign") == tries + 1
    assert fake.connections == 1


@pytest.mark.parametrize(("retry", "tries"), [(True, 6), (False, 1)])
def test_retries_are_limited(client, fake, connect, retry, tries):
    connect(scripted(*[BREAK] * tries), retry=retry)
    message = client.refused(R.DEVICE_REMOVED, *SIGN)
    assert str(fake.path) in message
    assert "changed nothing: do it again" in message
    assert fake.count("sign") == tries
    assert client.call(*SIGN) == SIGNATURE


CHANGES = [NEW_KEY, ("generateKeyPair", 1, {}, {}), ("importKey", {}), ("importForUse", {}), ("destroy", 1)]
CHANGES += [("setAttributes", 1, {}), ("unwrap", 1, 2, b"", b"", {}), ("derive", 1, 2, b"", {})]


@pytest.mark.parametrize("command", CHANGES, ids=lambda command: command[0])
def test_a_change_is_sent_only_once(client, fake, connect, command):
    connect(scripted(BREAK))
    assert "may have been carried out" in client.refused(R.DEVICE_REMOVED, *command)
    assert len(fake.requests) == 1


def test_a_connection_that_ended_while_idle_is_replaced(client, fake, connect):
    connect(lambda request: scripted()(request) + frame(0, 5, "so long"), retry=False)
    assert client.call(*SIGN) == SIGNATURE
    assert client.call(*NEW_KEY) == 7
    assert fake.count("generateKey") == 1


def test_a_request_times_out(client, connect):
    connect(silent, request=300)
    start = time.monotonic()
    assert "in time" in client.refused(R.DEVICE_REMOVED, *SIGN)
    # It gives up early if the pause before the third try, 0.1 s at most, would pass the deadline.
    assert time.monotonic() - start > 0.2


def test_hello_times_out(client, fake):
    fake.hook = silent
    assert "in time" in client.refused(R.DEVICE_REMOVED, "open", {"socket": str(fake.path)}, {"connect": 300})


def test_connecting_waits_while_the_backlog_is_full(client, short):
    began = time.monotonic()
    with closing(Fake(short / "late.sock", silent, late=0.5)) as late, socket.socket(socket.AF_UNIX) as first:
        first.connect(str(late.path))
        client.open(late.path)
        assert time.monotonic() - began > 0.5
        client.call("close")


def test_close_gives_up_on_a_silent_daemon(client, fake, connect):
    connect()
    fake.hook = silent
    start = time.monotonic()
    client.call("close")
    assert time.monotonic() - start > 0.5
    client.call("close")
    assert "closed" in client.refused(R.SESSION_CLOSED, *SIGN)


def refusal_of(client: Shell, number: int) -> Refused:
    with pytest.raises(Refused) as caught:
        client.end(number)
    return caught.value


def test_close_ends_running_operations(client, fake, connect):
    connect(silent)
    waiting = client.begin(*SIGN)
    until(lambda: fake.count("sign") == 1, "the request")
    client.call("close")
    assert refusal_of(client, waiting).code == R.SESSION_CLOSED


def test_waiting_for_a_connection_times_out(client, connect):
    connect(silent, request=1000, retry=False, connections=1)
    start = time.monotonic()
    refusals = [refusal_of(client, number) for number in [client.begin(*SIGN) for _ in range(100)]]
    assert time.monotonic() - start >= 1
    messages = {refusal.code: refusal.message for refusal in refusals}
    assert messages.keys() == {R.DEVICE_REMOVED, R.SESSION_COUNT}
    assert messages[R.SESSION_COUNT].startswith("Reached max number of sessions in session pool: 1.")


def test_threads_take_turns_on_a_limited_pool(client, fake, connect):
    connect(scripted(delay=0.001), connections=1)
    client.call("crowd", 3, 200)
    threads = [request[5] for request in fake.requests]
    assert Counter(threads) == {bytes([thread]): 200 for thread in range(3)}
    assert max(len(list(row)) for _, row in groupby(threads)) < 100
    assert fake.connections == 1


def test_the_refusal_of_a_full_daemon_is_reported(client, short):
    """The daemon closes the connection, usually before the client has sent anything."""
    with socket.create_server(str(short / "full.sock"), family=socket.AF_UNIX) as listener:
        for _ in range(20):
            opening = client.begin("open", {"socket": listener.getsockname()}, {})
            with listener.accept()[0] as accepted:
                accepted.sendall(frame(0, R.SESSION_COUNT, "The daemon is full."))
            assert refusal_of(client, opening).args == ("0xb1 The daemon is full.",)


def test_existing_connections_suffice_if_the_daemon_is_full(client, fake, connect):
    connect(retry=False)
    fake.hook = lambda request: frame(0, R.SESSION_COUNT, "full") if request[1] == "hello" else fake.honest(request)
    client.call("crowd", 8, 50)
    assert fake.count("sign") == 400


def test_a_break_during_hello_is_retried(client, fake, connect):
    fake.hook = lambda request: BREAK if fake.connections == 1 else fake.honest(request)
    connect()
    assert client.call(*SIGN) == SIGNATURE


def test_an_interrupt_does_not_stop_retries(client, fake, connect):
    connect(scripted(None), request=8000)
    number = client.begin("reportInterrupt", *SIGN)
    until(lambda: fake.count("sign") > 0, "the request")
    client.call("interrupt", number)
    assert client.end(number) is True, "the flag is set again"
    assert fake.count("sign") == 2


def test_an_earlier_interrupt_has_no_effect(client, fake, connect):
    connect()
    assert client.call("interrupted", *SIGN) is True
    assert fake.count("sign") == 1
    assert fake.connections == 1


@pytest.mark.parametrize("command", [NEW_KEY, ("login", "alice", b"password")], ids=["key", "login"])
def test_an_interrupt_does_not_abort_a_change(client, fake, connect, command):
    connect()
    fake.hook = lambda request: fake.requests.append(request)
    number = client.begin("reportInterrupt", *command)
    until(lambda: bool(fake.requests), "the request")
    client.call("interrupt", number)
    time.sleep(0.1)
    fake.send_unasked(fake.honest(fake.requests[0]))
    assert client.end(number) is True, "the flag is set again"


def test_all_idle_connections_are_replaced_if_one_stays_silent(client, fake, connect):
    """As happens when a router has forgotten them."""

    def answer_once_both_have_asked(request):
        until(lambda: fake.count("sign") >= 2, "both requests")
        return scripted()(request)

    connect(answer_once_both_have_asked, request=8000, connections=2)
    for waiting in [client.begin(*SIGN) for _ in range(2)]:
        client.end(waiting)
    assert fake.connections == 2

    fake.handler = lambda request: scripted()(request) if fake.connections > 2 else None
    fake.requests.clear()
    assert client.call(*SIGN) == SIGNATURE
    assert fake.count("sign") == 2, "one on a silent connection, and the next on a new one"


def test_an_open_engine_has_no_threads(client, connect):
    counts = set()
    for _ in range(2):
        connect()
        client.call("login", "alice", b"password")
        assert client.call(*SIGN) == SIGNATURE
        counts.add(client.call("threads"))
        client.call("close")
        counts.add(client.call("threads"))
    assert len(counts) == 1
