"""The protocol's frames, hello, pipelining and limits."""

import resource
import shutil
import struct
import time
from contextlib import ExitStack, suppress

import msgpack
import pytest

from bridge import __version__
from bridge.contract.release import PROTOCOL
from bridge.engine import HsmError, ReturnCode
from server.calls import AES, IV, PAIR, M
from support.engine.samples import refused
from support.server.daemon import Daemon, running, short_home
from support.server.peer import Ended, Peer, frame, with_length
from support.waiting import until

MIB = 1 << 20
BEFORE_LOGIN = 16_384
MAX_DATA = 1_044_480
CLIENTS = 1100  # 900, and 200 for the owner


def final_message(peer: Peer) -> str:
    """Expect the daemon to end a connection with a message, and return that."""
    with pytest.raises(Ended) as caught:
        peer.receive()
    assert caught.value.message is not None, "ended without a word"
    with pytest.raises(Ended):
        peer.receive()
    assert caught.value.code in set(ReturnCode)
    return caught.value.message


def test_hello_returns_a_token_and_limits(shared):
    with Peer.unix(shared.socket) as peer:
        answer = peer.call("hello", [PROTOCOL], {"client": "tests", "unknown option": [1, {"a": "b"}]})
    assert len(answer.pop("session").hex()) == 64
    assert answer == {"max_frame": MIB, "max_data": MAX_DATA}


@pytest.mark.parametrize("numbers", [[], [PROTOCOL - 1], [PROTOCOL + 1], [1, PROTOCOL], [str(PROTOCOL)]])
def test_hello_with_another_number_is_refused_with_the_daemons_release(shared, numbers):
    with Peer.unix(shared.socket) as peer:
        with refused(ReturnCode.FUNCTION_FAILED, f"hsmbridge {__version__} (protocol {PROTOCOL}): "):
            peer.call("hello", numbers, {})
        assert peer.is_ended()


WRONG_OPTIONS = [
    {"cluster": b"home"},
    {"session": "text"},
    {"clear_extraction": "no"},
    {"min_hsms": "2"},
    {"min_hsms": True},
]
OWN = [PROTOCOL]
WRONG_HELLOS = [(), (OWN,), (OWN, {}, {}), (PROTOCOL, {}), ({}, {}), (OWN, []), (OWN, None)]
WRONG_HELLOS += [(OWN, options) for options in WRONG_OPTIONS]


@pytest.mark.parametrize("arguments", WRONG_HELLOS, ids=repr)
def test_a_wrong_hello_is_refused(shared, arguments):
    with Peer.unix(shared.socket) as peer:
        with refused(ReturnCode.ARGUMENTS_BAD):
            peer.call("hello", *arguments)
        assert peer.is_ended()


def test_hello_may_be_repeated_after_an_unknown_session(shared):
    with Peer.unix(shared.socket) as peer:
        with refused(ReturnCode.SESSION_HANDLE_INVALID):
            peer.call("hello", [PROTOCOL], {"session": bytes(31)})
        assert peer.call("hello", [PROTOCOL], {})["session"]


@pytest.mark.parametrize("method", ["info", "login", "random", "close", "nothing"])
def test_hello_comes_first(shared, method):
    with Peer.unix(shared.socket) as peer:
        peer.send(method)
        with pytest.raises((HsmError, Ended)):
            peer.result(1)
        assert peer.is_ended()


@pytest.mark.parametrize("anew", [False, True])
def test_a_session_of_a_removed_cluster_cannot_be_joined(pristine_home, anew):
    with running(pristine_home) as daemon:
        cluster = daemon.home / "clusters" / "blue"
        shutil.copytree(pristine_home, cluster)
        with daemon.alice(cluster="blue") as peer:
            shutil.rmtree(cluster)
            if anew:
                shutil.copytree(pristine_home, cluster)
            for _ in range(4):
                with refused(ReturnCode.SESSION_HANDLE_INVALID), daemon.peer(session=peer.token):
                    pass


def test_the_option_cluster_chooses_the_hsm(pristine_home):
    with (
        short_home(pristine_home) as other,
        running(pristine_home, HSMBRIDGE_CLUSTERS=f"cluster-2={other}") as daemon,
    ):
        with daemon.alice(cluster="cluster-2") as peer, daemon.peer(session=peer.token) as second:
            assert peer.call("info")["HOME"] == second.call("info")["HOME"] == str(other)
            key = peer.call("generateKey", M.AES_KEY_GEN, {**AES, "TOKEN": True, "LABEL": "in the other"})
            assert second.call("find", {"LABEL": "in the other"}) == [key]
        with daemon.alice() as peer:
            assert peer.call("info")["HOME"] == str(daemon.home)
            assert peer.call("find", {"LABEL": "in the other"}) == []
        with Peer.unix(daemon.socket) as peer:
            with refused(ReturnCode.TOKEN_NOT_PRESENT, "cluster-of-nobody"):
                peer.hello(cluster="cluster-of-nobody")
            assert peer.is_ended()


def test_requests_run_in_order(shared):
    """A slow request among quick ones, all sent at once."""
    with shared.alice() as peer:
        sent = [peer.send("generateKeyPair", M.EC_KEY_PAIR_GEN, PAIR, {"LABEL": str(n)}) for n in range(10)]
        sent.append(peer.send("generateKeyPair", M.RSA_PKCS_KEY_PAIR_GEN, {"MODULUS_BITS": 2048}, {"LABEL": "rsa"}))
        sent += [peer.send("find", {"LABEL": label}) for label in ("9", "rsa", "nobody")]
        results = [peer.result(number) for number in sent]
    assert results[-3:] == [[results[9][1]], [results[10][1]], []]


@pytest.mark.parametrize("count", [65, 2000])
def test_many_requests_may_share_one_write(shared, count):
    with shared.alice() as peer:
        peer.socket.sendall(b"".join(frame(number, "random", number % 50) for number in range(1000, 1000 + count)))
        for number in range(1000, 1000 + count):
            assert len(peer.result(number)) == number % 50


def test_a_refusal_in_a_pipeline_stops_nothing(shared):
    with shared.alice() as peer:
        sent = [peer.send("random", 1), peer.send("random", -1), peer.send("nothing"), peer.send("random", 2)]
        assert len(peer.result(sent[0])) == 1
        for number in sent[1:3]:
            with refused(ReturnCode.ARGUMENTS_BAD):
                peer.result(number)
        assert len(peer.result(sent[3])) == 2


def test_a_frame_may_arrive_in_pieces(shared):
    with shared.peer() as peer:
        for byte in frame(4_294_967_295, "info"):
            peer.socket.sendall(bytes([byte]))
            time.sleep(0.002)
        assert peer.result(4_294_967_295)["MODE"] == "non-fips"


def test_the_largest_data_fits_into_a_frame(shared):
    with shared.alice() as peer:
        key = peer.call("generateKey", M.AES_KEY_GEN, AES)
        data = bytes(MAX_DATA)
        encrypted = peer.call("encrypt", key, M.AES_CBC, IV, data)
        assert peer.call("decrypt", key, M.AES_CBC, IV, encrypted) == data
        for method in ("encrypt", "decrypt"):
            with refused(ReturnCode.DATA_LEN_RANGE, str(MAX_DATA)):
                peer.call(method, key, M.AES_CBC, IV, bytes(MAX_DATA + 16))
        assert len(peer.call("random", MAX_DATA)) == MAX_DATA


@pytest.mark.parametrize("state", ["before login", "logged in", "logged out"])
def test_the_frame_limit_depends_on_the_login(shared, state):
    limit = MIB if state == "logged in" else BEFORE_LOGIN
    with shared.peer() if state == "before login" else shared.alice() as peer:
        if state == "logged out":
            peer.call("logout")
        head = msgpack.packb([1, "info", None])[:-1] + b"\xc6"
        peer.send_frame(head + with_length(bytes(limit - len(head) - 4)))
        with refused(ReturnCode.ARGUMENTS_BAD):
            peer.result(1)
        peer.socket.sendall(struct.pack(">I", limit + 1))
        assert str(limit) in final_message(peer)


BROKEN = {
    "nothing": b"",
    "no array": msgpack.packb({"a": 1}),
    "a number": msgpack.packb(7),
    "an empty array": msgpack.packb([]),
    "no method": msgpack.packb([1]),
    "bytes left over": msgpack.packb([1, "info"]) + b"\0",
    "two messages": msgpack.packb([1, "info"]) * 2,
    "cut off": msgpack.packb([1, "info"])[:-1],
    "no MessagePack": b"\xc1\xc1",
    "the number 0": msgpack.packb([0, "info"]),
    "a negative number": msgpack.packb([-1, "info"]),
    "a number over 32 bits": msgpack.packb([2**32, "info"]),
    "a number that is none": msgpack.packb(["1", "info"]),
    "a number that is true": msgpack.packb([True, "info"]),
    "a method that is bytes": msgpack.packb([1, b"info"]),
    "a method that is nothing": msgpack.packb([1, None]),
    "an extension type": msgpack.packb([1, "info", msgpack.ExtType(5, b"x")]),
    "text that is no UTF-8": b"\x93\x01\xa4find\xa2\xff\xfe",
    "very many arrays in arrays": b"\x91" * 15_000 + b"\1",
    "a map of 257": msgpack.packb([1, "find", {str(n): n for n in range(257)}]),
    "an array of 257": msgpack.packb([1, "find", list(range(257))]),
    "an array of four billion": b"\xdd\xff\xff\xff\xff",
    "a map of four billion": b"\x93\x01\xa4find\xdf\xff\xff\xff\xff",
    "bytes of four billion": b"\x93\x01\xa4find\xc6\xff\xff\xff\xff",
    "text of four billion": b"\x92\x01\xdb\xff\xff\xff\xff",
}

ODD = {
    "a time": msgpack.packb([1, "info", msgpack.Timestamp(1)]),
    "a floating point number": msgpack.packb([1, "random", 1.5]),
    "a floating point number in a template": msgpack.packb([1, "generateKey", M.AES_KEY_GEN, {"VALUE_LEN": 32.0}]),
    "a key that is a number": msgpack.packb([1, "find", {1: 2}]),
    "a key that is bytes": msgpack.packb([1, "find", {b"LABEL": "x"}]),
    "a key that is nothing": msgpack.packb([1, "find", {None: "x"}]),
    "arrays in arrays": msgpack.packb([1, "info", [[[[1]]]]]),
    "templates in templates": msgpack.packb([1, "find", {"WRAP_TEMPLATE": {"UNWRAP_TEMPLATE": {"WRAP_TEMPLATE": {}}}}]),
    "a template that says something twice": b"\x93\x01\xa4find\x82\xa5LABEL\xa1x\xa5LABEL\x07",
}
REFUSED = {ReturnCode.ARGUMENTS_BAD, ReturnCode.ATTRIBUTE_TYPE_INVALID, ReturnCode.ATTRIBUTE_VALUE_INVALID}


@pytest.mark.parametrize("name", ODD)
def test_unsupported_values_are_refused(shared, name):
    with shared.alice() as peer:
        peer.send_frame(ODD[name])
        with suppress(Ended):
            answer = peer.receive()
            assert answer[0] == 1
            assert answer[1] in REFUSED
            assert peer.call("random", 1)


@pytest.mark.parametrize("name", BROKEN)
def test_a_malformed_frame_ends_the_connection(shared, name):
    for connect in (shared.alice, shared.peer, lambda: Peer.unix(shared.socket)):
        with connect() as peer:
            peer.send_frame(BROKEN[name])
            assert final_message(peer).endswith(".")


def test_requests_before_a_malformed_frame_are_answered(shared):
    with shared.peer() as peer:
        sent = [peer.send("info") for _ in range(3)]
        peer.send_frame(b"\xc1")
        assert [peer.result(number)["MODE"] for number in sent] == ["non-fips"] * 3
        final_message(peer)


@pytest.mark.programs
def test_one_clients_connections_cannot_lock_others_out(daemon):
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with ExitStack() as stack:
        peers = [stack.enter_context(daemon.peer())]
        with refused(ReturnCode.SESSION_COUNT, "kept for other clients"):
            while True:
                stack.enter_context(daemon.peer(session=peers[0].token))
        peers += [stack.enter_context(daemon.peer()) for _ in range(CLIENTS - 1)]
        # A provider has a second connection that keeps its session.
        keepers = [stack.enter_context(daemon.peer(session=peer.token)) for peer in peers[1:]]
        with Peer.unix(daemon.socket) as one_more, refused(ReturnCode.SESSION_COUNT, str(CLIENTS)):
            one_more.hello()
        assert all(peer.call("info") for peer in peers)
        for peer in peers.pop(), keepers.pop():
            peer.close()
        until(lambda: has_room(daemon), "a place that was left is free")
    until(lambda: has_room(daemon), "all places are free")


def test_a_long_refusal_is_truncated(shared):
    with shared.alice() as peer, pytest.raises(HsmError) as refusal:
        peer.call("find", {"X" * 500_000: True})
    assert len(refusal.value.message) <= 4096


def has_room(daemon: Daemon) -> bool:
    with suppress(HsmError, Ended), daemon.peer():
        return True
    return False
