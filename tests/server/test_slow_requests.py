"""Which requests of a quick method the reader leaves to a worker."""

import socket
import time
from collections.abc import Iterator
from contextlib import closing
from types import SimpleNamespace

import pytest

from bridge.contract.request_dispatch import Method, RequestContext
from bridge.server import connection_handler
from bridge.server.connection_handler import Connection
from bridge.server.metrics import Counters
from bridge.server.timeouts import Timeouts
from support.server.peer import Peer
from support.waiting import PATIENCE

METHODS = ("sign", "verify")

# The durations of requests, in nanoseconds.
QUICK = 100_000
SLOW = 1_000_000
BLOCKING = 3_000_000


class Client:
    """Both ends of a connection, whose methods move its clock forward by their argument."""

    def __init__(self, own: socket.socket, accepted: socket.socket, counters: Counters) -> None:
        self.now = 0
        self._peer = Peer(own)
        self._connection = Connection(accepted, None, None, counters, Timeouts(), lambda _: None)
        method = Method(self._take, frozenset({(int,)}), quick=1)
        self._connection.served = RequestContext(None, "", methods=dict.fromkeys(METHODS, method))
        own.settimeout(PATIENCE)
        accepted.settimeout(PATIENCE)

    def _take(self, _context: RequestContext, nanoseconds: int) -> None:
        self.now += nanoseconds

    def ask(self, *durations: int, method: str = "sign") -> list[str]:
        """Send requests one by one, and return who has answered each."""
        threads = []
        has_worker = False
        for duration in durations:
            number = self._peer.send(method, duration)
            if has_worker or self._connection.serve(quick_only=True):
                has_worker = self._connection.serve(quick_only=False)
                threads.append("worker")
            else:
                threads.append("reader")
            self._peer.result(number)
        return threads


@pytest.fixture
def client(tmp_path, monkeypatch) -> Iterator[Client]:
    own, accepted = socket.socketpair()
    with own, accepted, closing(Counters(tmp_path / "metrics", METHODS)) as counters:
        client = Client(own, accepted, counters)
        clocks = SimpleNamespace(perf_counter_ns=lambda: client.now, monotonic=time.monotonic)
        monkeypatch.setattr(connection_handler, "real_time", clocks)
        yield client


def test_requests_that_are_slow_now_and_then_stay_with_the_reader(client):
    durations = [SLOW, SLOW, QUICK, QUICK, QUICK, QUICK] * 5
    assert set(client.ask(*durations)) == {"reader"}


def test_a_method_gets_a_worker_after_three_slow_requests(client):
    client.ask(*[QUICK] * 20)
    assert client.ask(*[SLOW] * 6) == ["reader"] * 3 + ["worker"] * 3


def test_a_method_gets_a_worker_after_one_blocking_request(client):
    assert client.ask(BLOCKING, BLOCKING) == ["reader", "worker"]


def test_slow_requests_get_a_worker_despite_a_size_query_before_each(client):
    durations = [QUICK, SLOW] * 4
    client.ask(*durations)
    assert set(client.ask(*durations)) == {"worker"}


def test_a_method_that_is_quick_again_returns_to_the_reader(client):
    client.ask(*[SLOW] * 20)
    assert client.ask(QUICK, QUICK, QUICK) == ["worker", "worker", "reader"]


def test_a_slow_method_does_not_affect_another(client):
    client.ask(BLOCKING)
    assert client.ask(QUICK, method="verify") == ["reader"]
