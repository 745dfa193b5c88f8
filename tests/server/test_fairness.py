"""One client's load, silence or sudden end does not hold up the others."""

import fcntl
import select
import socket
import sqlite3
import struct
import termios
from contextlib import ExitStack, closing, suppress

import pytest

from bridge.contract.release import PROTOCOL
from bridge.engine import ReturnCode
from bridge.store.disk.sqlite import DATABASE
from server.calls import PAIR, M
from server.held_generation import HELD_GENERATION
from server.signer import undisturbed_signer
from support.server.daemon import Daemon, memory, running, with_constants
from support.server.peer import Peer, frame
from support.waiting import until

pytestmark = pytest.mark.programs


@pytest.fixture(scope="module")
def slow_key(shared: Daemon) -> int:
    """A private key of alice's with slow signatures."""
    with shared.alice() as peer:
        _, key = peer.call("generateKeyPair", M.RSA_PKCS_KEY_PAIR_GEN, {"MODULUS_BITS": 3072}, {"TOKEN": True})
        return int(key)


def unread_bytes(peer: Peer) -> int:
    (count,) = struct.unpack("i", fcntl.ioctl(peer.socket, termios.FIONREAD, bytes(4)))
    return count


def test_a_long_pipeline_does_not_starve_others(shared, slow_key):
    """An unfair daemon never lets the other client overtake. On a busy machine, this one may need several tries."""
    many = 150

    def overtakes() -> bool:
        greedy.socket.sendall(frame(1, "sign", slow_key, M.RSA_PKCS, None, bytes(32)) * many)
        # In turns, each of ours waits for one signature or two; otherwise the first one waits for all.
        for _ in range(20):
            other.call("info")
        answered = unread_bytes(greedy)

        signatures = [greedy.result(1) for _ in range(many)]
        return 0 < answered < sum(map(len, signatures)) / 2

    with shared.alice() as greedy, shared.alice() as other:
        assert any(overtakes() for _ in range(10))


def test_a_client_that_does_not_read_is_not_read_from(pristine_home):
    """No time-out frees a daemon that waits for this client."""
    with running(pristine_home, "--timeout", "3600") as daemon, daemon.alice() as deaf, undisturbed_signer(daemon):
        before = memory(daemon.server())
        deaf.socket.settimeout(1)
        requests = frame(1, "random", 1_000_000) + frame(1, "find", {})
        with pytest.raises(TimeoutError):
            deaf.socket.sendall(requests * 500_000)
        assert memory(daemon.server()) - before < 32 << 20


def test_key_generation_does_not_block_others(pristine_home):
    with with_constants(pristine_home, constants=HELD_GENERATION) as daemon, ExitStack() as stack:
        makers = [stack.enter_context(daemon.alice()) for _ in range(6)]
        for maker in makers:
            maker.send("generateKeyPair", M.RSA_PKCS_KEY_PAIR_GEN, {"MODULUS_BITS": 2048}, {})
        until((daemon.home / "begun").exists, "a generation begins")

        assert stack.enter_context(daemon.alice()).call("find", {}) == []

        (daemon.home / "released").touch()
        assert [maker.receive()[1] for maker in makers] == [0] * 6


def test_a_refusal_that_cannot_be_recorded_does_not_block_others(shared):
    """The refusal is recorded before it is answered, and that waits for the database's lock."""
    with shared.alice() as signer, shared.peer() as stranger, shared.alice() as refused:
        _, key = signer.call("generateKeyPair", M.EC_KEY_PAIR_GEN, PAIR, {})
        with closing(sqlite3.connect(shared.home / DATABASE, isolation_level=None)) as writer:
            writer.execute("BEGIN IMMEDIATE")
            stranger.send("random", 1)
            refused.send("attributes", 1)
            for _ in range(10):
                assert signer.call("sign", key, M.ECDSA, None, bytes(32))
            waiting, _, _ = select.select([stranger.socket, refused.socket], [], [], 0)
            writer.execute("ROLLBACK")
        assert not waiting
        assert stranger.receive()[1] == ReturnCode.USER_NOT_LOGGED_IN
        assert refused.receive()[1] == ReturnCode.OBJECT_HANDLE_INVALID


def test_a_burst_of_connections_is_served(shared, slow_key):
    with ExitStack() as stack:
        busy = stack.enter_context(shared.alice())
        busy.socket.sendall(frame(1, "sign", slow_key, M.RSA_PKCS, None, bytes(32)) * 100)
        peers = [stack.enter_context(Peer.unix(shared.socket)) for _ in range(300)]
        for peer in peers:
            assert peer.hello()["session"]


def test_peers_that_vanish_or_ignore_a_refusal_do_not_block_others(daemon):
    with ExitStack() as stack:
        for number in range(300):
            with Peer.unix(daemon.socket) as peer:
                # With SO_LINGER, closing resets the connection.
                peer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", number % 3 == 1, 0))
                peer.socket.sendall(bytes(number % 3 // 2 * 2))
        for _ in range(50):
            stack.enter_context(Peer.unix(daemon.socket)).send_frame(b"\xc1")
        assert stack.enter_context(daemon.alice()).call("random", 1)


def test_half_open_connections_time_out(pristine_home):
    """Also if the peer sends, or reads, a few bytes now and then."""
    hello = frame(1, "hello", [PROTOCOL], {})
    with running(pristine_home, "--timeout", "9") as daemon, ExitStack() as stack:
        idle, slow_reader = (stack.enter_context(daemon.alice()) for _ in range(2))
        slow_reader.send("random", 1_000_000)
        stalled = []
        dripping = []
        with undisturbed_signer(daemon):
            for _ in range(30):
                for start in (b"", hello[:2], hello[:-3]):
                    stalled.append(stack.enter_context(Peer.unix(daemon.socket)))
                    stalled[-1].socket.sendall(start)
                stalled.append(stack.enter_context(daemon.peer()))
                stalled[-1].socket.sendall(hello[:2])
                stalled.append(stack.enter_context(daemon.alice()))
                stalled[-1].socket.sendall(frame(1, "random", 1_000_000) + hello[:2])  # it overfills the buffer
                stalled[-1].receive()
                dripping.append(stack.enter_context(daemon.peer()))
                dripping[-1].socket.sendall(struct.pack(">I", 16_000) + bytes(4_000))
            until(lambda: slow_reader.socket.recv(20) and not any([*map(drip, dripping)]), "they time out")
        for peer in stalled:
            assert peer.is_ended()
        assert sum(map(len, iter(lambda: slow_reader.socket.recv(1 << 16), b""))) < 900_000
        assert idle.call("random", 1), "there is no time-out between requests"


def drip(peer: Peer) -> int:
    """Send one byte; return 0 if the connection has ended."""
    with suppress(OSError):
        return peer.socket.send(b"\0")
    return 0
