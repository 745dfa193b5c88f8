"""Carry the connections of C libraries to their clusters over TLS, for the relay of a tree and that of a home."""

from __future__ import annotations

import errno
import os
import select
import socket
from contextlib import suppress

from bridge.client.route import Route
from bridge.contract.protocol_frames import LENGTH_BYTES, MalformedFrame, decode_request, encode_refusal
from bridge.engine.errors import HsmError, ReturnCode
from bridge.system import real_time

_CHUNK_BYTES = 64 * 1024  # more than a TLS record, so that nothing stays in OpenSSL's buffer unseen by poll
_SPIN_SECONDS = 0.0003  # about as long as a quick request takes
_SLEEPS_AFTER_MISS = 16
_ALONE_SECONDS = 0.01


class Carrier:
    """Carries all connections of one relay, each in the thread that calls it."""

    def __init__(self) -> None:
        self._open: set[socket.socket] = set()
        self._idle_since = real_time.monotonic()
        self._last: select.poll | None = None
        self._alone_from = 0.0
        self._sleeps = 0

    def idle_seconds(self) -> float:
        """Return for how long no connection has been open. One that no server has answered does not count."""
        return 0.0 if self._open else real_time.monotonic() - self._idle_since

    def carry(self, library: socket.socket, route: Route | None) -> None:
        """Carry a connection until one side ends it. If no server answers, refuse its ``hello`` with the reason.

        Args:
            route: None if the configuration no longer has the library's cluster.

        Raises:
            OSError: if one side has gone.
        """
        hello = library.recv(_CHUNK_BYTES)
        if not hello:
            return

        try:
            server, answer = _greet(route, hello)
        except HsmError as error:
            _refuse(library, hello, error)
            return

        self._open.add(server)
        try:
            library.sendall(answer)
            self._copy(library, server)
        finally:
            server.close()
            self._idle_since = real_time.monotonic()
            self._open.remove(server)

    def _copy(self, library: socket.socket, server: socket.socket) -> None:
        """Copy bytes in both directions until one side ends."""
        ways = {library.fileno(): (library.recv, server.sendall), server.fileno(): (server.recv, library.sendall)}
        waiting = select.poll()
        for descriptor in ways:
            waiting.register(descriptor, select.POLLIN)

        while True:
            for descriptor, _ in self._wait(waiting):
                receive, send = ways[descriptor]
                data = receive(_CHUNK_BYTES)
                if not data:
                    return
                send(data)

    def _wait(self, connection: select.poll) -> list[tuple[int, int]]:
        """Return the descriptors of a connection that can be read, with their events.

        Waking up twice for each request costs an eighth of the rate, so a connection polls for a moment before it
        sleeps. It does so only while no other connection is busy, whose thread would have to wait for it. If
        nothing comes, the requests are slow or the processors busy, and it sleeps at once for the next messages.
        """
        now = real_time.perf_counter()
        if self._last is not connection:
            self._last = connection
            self._alone_from = now + _ALONE_SECONDS

        self._sleeps -= 1
        if self._sleeps < 0 and now > self._alone_from:
            end = now + _SPIN_SECONDS
            while real_time.perf_counter() < end:
                if ready := connection.poll(0):
                    return ready
                os.sched_yield()
            self._sleeps = _SLEEPS_AFTER_MISS
        return connection.poll()


def _greet(route: Route | None, hello: bytes) -> tuple[socket.socket, bytes]:
    """Connect and send the first request; return the connection, without a time limit, and the start of the answer.

    Raises:
        HsmError: as :meth:`Route.dial`; ``DEVICE_REMOVED`` if the server is silent, or refuses the client.
    """
    if route is None:
        raise HsmError(ReturnCode.DEVICE_REMOVED, "The configuration has changed: start the program again.")

    server, address = route.dial()
    try:
        server.sendall(hello)
        answer = server.recv(_CHUNK_BYTES)
        if not answer:
            raise ConnectionResetError(errno.ECONNRESET, "it has closed the connection")
    except OSError as error:
        server.close()
        raise route.hello_error(address, error) from None

    server.settimeout(None)
    return server, answer


def _refuse(library: socket.socket, hello: bytes, error: HsmError) -> None:
    with suppress(MalformedFrame):  # the program has gone
        number, _, _ = decode_request(hello[LENGTH_BYTES:])
        library.sendall(encode_refusal(number, error.code, error.message))
