"""The Java client's care with passwords, and its checks of a daemon's answers."""

import os
import struct
import time
from collections.abc import Callable, Sequence
from contextlib import closing
from typing import Any

import msgpack
import pytest

from bridge.engine import ReturnCode
from support.needs import needs
from support.server.java_shell import BREAK, SIGN, SIGNATURE, Fake, Shell, scripted, silent
from support.server.peer import frame, with_length
from support.waiting import until

R = ReturnCode


def lose_session(client: Shell, fake: Fake, refusals: dict[bytes, int]) -> list[bytes]:
    """Log in, then end the session; return the passwords of later logins, which are refused with these codes."""
    client.call("login", "alice", b"password")
    passwords = []

    def handle(request: Sequence[Any]) -> bytes | None:
        if request[1] == "hello" and "session" in request[3]:
            return frame(request[0], R.SESSION_HANDLE_INVALID, "That session has ended.")
        if request[1] == "login":
            passwords.append(request[3])
            if request[3] in refusals:
                return frame(request[0], refusals[request[3]], "Refused.")
        return fake.honest(request)

    fake.hook = handle
    fake.end_connections()
    return passwords


def test_a_refused_password_is_read_again_from_its_source(client, fake, connect):
    connect()
    client.call("readLogin", "alice", b"password")
    passwords = lose_session(client, fake, {b"password": R.PIN_INCORRECT})
    assert client.refused(R.PIN_INCORRECT, *SIGN) == "Refused."
    for _ in range(3):
        assert "HSM_USER and HSM_PASSWORD no longer log in" in client.refused(R.PIN_INCORRECT, *SIGN)
    client.call("readLogin", "alice", b"new password")
    assert client.call(*SIGN) == SIGNATURE
    assert passwords == [b"password", b"new password"]


def test_a_locked_account_is_tried_again_after_a_pause(client, fake, connect):
    connect()
    client.call("readLogin", "alice", b"password")
    refusals = {b"password": R.PIN_LOCKED}
    passwords = lose_session(client, fake, refusals)
    client.refused(R.PIN_LOCKED, *SIGN)

    def is_refused_without_a_login() -> bool:
        logins = len(passwords)
        return "unlock the account" in client.refused(R.PIN_LOCKED, *SIGN) and len(passwords) == logins

    until(is_refused_without_a_login, "a call comes during the pause")
    refusals.clear()
    until(lambda: client.outcome(*SIGN) == "fine", "the next login", 25)  # a wrong password pauses for 30 s


def test_a_refused_password_without_a_source_is_forgotten(client, fake, connect):
    connect(scripted(R.USER_NOT_LOGGED_IN))
    passwords = lose_session(client, fake, {b"password": R.PIN_INCORRECT})
    assert client.refused(R.PIN_INCORRECT, *SIGN) == "Refused."
    client.refused(R.USER_NOT_LOGGED_IN, *SIGN)
    assert passwords == [b"password"]
    client.call("login", "alice", b"new password")
    assert client.call(*SIGN) == SIGNATURE


@needs("root")
@pytest.mark.parametrize("subject", ["the daemon", "it", "its folder"])
def test_no_password_is_sent_to_another_user(client, short, subject):
    short.chmod(0o777)
    os.seteuid(65534 if subject == "the daemon" else 0)
    try:
        fake = Fake(short / "fake.sock", scripted())
    finally:
        os.seteuid(0)
    with closing(fake):
        os.chown(fake.path, 65534 if subject == "it" else 0, -1)
        os.chown(short, 65534 if subject == "its folder" else 0, -1)
        message = client.outcome("open", {"socket": str(fake.path)}, {})
    assert f"{subject} belongs to the user nobody, and this program runs as root" in message
    assert fake.requests == []


def test_a_session_is_abandoned_if_its_login_broke(client, fake, connect):
    connect()
    fake.hook = lambda _: BREAK
    assert "may have been carried out" in client.refused(R.DEVICE_REMOVED, "login", "alice", b"password")
    requests = []
    fake.hook = lambda request: requests.append(request) or fake.honest(request)
    assert client.call(*SIGN) == SIGNATURE
    assert ["session" in request[3] for request in requests if request[1] == "hello"] == [False]


def test_many_threads_renew_a_lost_session_only_once(client, fake, connect):
    connect(scripted(delay=0.02))
    client.call("login", "alice", b"password")
    tokens = [bytes(32)]

    def handle(request: Sequence[Any]) -> bytes | None:
        if request[1] != "hello":
            return fake.honest(request)
        if request[3].get("session") == bytes(32):
            return frame(request[0], R.SESSION_HANDLE_INVALID, "That session has ended.")
        if "session" not in request[3]:
            tokens.append(os.urandom(32))
        return frame(request[0], 0, {"session": tokens[-1]})

    fake.hook = handle
    fake.end_connections()
    assert [client.end(number) for number in [client.begin(*SIGN) for _ in range(8)]] == [SIGNATURE] * 8
    assert len(tokens) == 2
    assert fake.count("login") == 2


def test_buffers_are_wiped(client):
    assert client.call("wiped", b"plaintext" * 5) is True
    assert client.call("wiped", b"plaintext" * 20_000) is True


def test_a_request_that_is_too_long_is_not_sent(client, fake, connect):
    connect()
    assert "1044480" in client.refused(R.DATA_LEN_RANGE, "sign", 1, 2, b"", bytes(1_044_481))
    assert "1048576" in client.refused(R.DATA_LEN_RANGE, "sign", 1, 2, bytes(9000), bytes(1_044_480))
    client.refused(R.USER_NOT_LOGGED_IN, "sign", 1, 2, b"", bytes(16_385))
    client.refused(R.PIN_INCORRECT, "login", "alice", bytes(16_385))
    assert fake.requests == []
    client.call("login", "alice", b"password")
    assert client.call("sign", 1, 2, b"", bytes(1_044_480)) == SIGNATURE
    assert fake.connections <= 2


INVALID_ANSWERS: dict[str, Callable[[int], bytes]] = {
    "no frame at all": lambda number: struct.pack(">I", 0),
    "a frame of 4 GiB": lambda number: b"\xff\xff\xff\xff" + bytes(100),
    "a frame of 1 MiB and a byte": lambda number: struct.pack(">I", (1 << 20) + 1),
    "a truncated frame": lambda number: frame(number, 0, b"signature")[:-1],
    "another number": lambda number: frame(number + 1, 0, b"signature"),
    "a refusal with another number": lambda number: frame(number + 1, 5, "no"),
    "the number 0": lambda number: frame(0, 5, "so long"),
    "a negative number": lambda number: frame(-number, 0, b"signature"),
    "two elements": lambda number: frame(number, 0),
    "four elements": lambda number: frame(number, 0, b"signature", 1),
    "a map": lambda number: with_length(b"\x80"),
    "bytes left over": lambda number: struct.pack(">I", 6) + msgpack.packb([number, 0, b""]) + b"\x00",
    "a text for bytes": lambda number: frame(number, 0, "signature"),
    "nil for bytes": lambda number: frame(number, 0, None),
    "a code that is no number": lambda number: frame(number, "0", b"signature"),
    "a message that is no text": lambda number: frame(number, 5, b"\xff"),
    "four GiB of bytes": lambda number: struct.pack(">I2sI", 12, b"\x93\xce", number) + b"\x00\xc6\xff\xff\xff\xff",
    "an array of 4 G elements": lambda number: struct.pack(">I", 5) + b"\xdd\xff\xff\xff\xff",
}


@pytest.mark.parametrize("kind", INVALID_ANSWERS)
def test_an_invalid_answer_ends_only_its_connection(client, fake, connect, kind):
    connect(lambda request: INVALID_ANSWERS[kind](request[0]), retry=False, request=3000)
    client.refused(R.DEVICE_REMOVED, *SIGN)
    fake.handler = scripted()
    assert client.call(*SIGN) == SIGNATURE


def test_an_answer_may_arrive_in_pieces(client, fake, connect):
    connect(silent)
    number = client.begin(*SIGN)
    until(lambda: fake.count("sign") == 1, "the request")
    for byte in frame(fake.requests[0][0], 0, SIGNATURE):
        fake.send_unasked(bytes([byte]))
        time.sleep(0.005)
    assert client.end(number) == SIGNATURE


def test_the_largest_answer_is_read_with_little_memory(client, connect):
    connect(lambda request: frame(request[0], 0, bytes(1_044_480)))
    for _ in range(20):
        assert client.call(*SIGN) == bytes(1_044_480)


@pytest.mark.parametrize("answer", [{}, {"session": "text"}, {"session": b"short"}])
def test_an_invalid_answer_to_hello_is_refused(client, fake, answer):
    fake.hook = lambda request: frame(request[0], 0, answer)
    client.refused(R.DEVICE_REMOVED, "open", {"socket": str(fake.path)}, {})
