"""The daemon's main loop: accept connections, and enforce their limits and deadlines."""

from __future__ import annotations

import logging
import selectors
import socket
import ssl
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from bridge.cluster import Clusters
from bridge.contract.protocol_frames import encode_refusal
from bridge.contract.request_dispatch import Interface
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.limits import MAX_CLIENTS
from bridge.server.client_sessions import Sessions
from bridge.server.connection_handler import Connection
from bridge.server.hsm_listeners import HsmListeners
from bridge.server.local_access import LocalListeners, LocalPort
from bridge.server.metrics import Counters, Scalar, SessionTotals, write_totals
from bridge.server.peer_identity import peer_name
from bridge.server.threads import NO_THREADS, Threads
from bridge.server.timeouts import Timeouts
from bridge.system import real_time, sockets
from bridge.system.resources import open_file_limit, trim_heap

_log = logging.getLogger(__name__)

_MAX_CONNECTIONS = 4 * MAX_CLIENTS  # a client has one for each running operation, and one that keeps its session
_OTHER_DESCRIPTORS = 64  # for databases, logs and the like
_OWNER_CONNECTIONS = 100  # reserved for local clients, so that network clients cannot lock the owner out
_MAX_REFUSALS = 16  # connections to the local port of a full daemon, which hear the reason after their secret
_MAX_SILENT = 100  # TCP connections before certificate and hello, or before the secret; one more drops the oldest
_HIGH_TRAFFIC_BYTES = 16 * 1024 * 1024  # per check; above it, free memory is needed again at once, so keep it
_CHECK_SECONDS = 1.0
_DRAIN_SECONDS = 10.0
_DRAIN_POLL_SECONDS = 0.02


class Keeper(Protocol):
    """Whoever has started a :class:`Server`.

    Attributes:
        orders: a byte on it stops the server once its requests are answered. A second one, or its end, does at once.
    """

    orders: socket.socket

    def on_check(self) -> None:
        """Take note that the server still works; it calls this every second."""

    def reason_to_stop(self) -> str:
        """Return why the server must stop, or an empty text; it asks every second, and after each new connection."""

    def on_failure(self) -> None:
        """End the server, because one of its threads has failed; called in that thread."""


@dataclass(eq=False)
class Server:
    """Serves until it is stopped, or has been idle for too long."""

    clusters: Clusters
    listeners: Sequence[socket.socket]
    local: LocalListeners | None  # some of those; None if systemd has made the socket
    hsms: HsmListeners  # updates the listeners
    tls: ssl.SSLContext | None  # None without TCP listeners
    counters: Counters
    home: Path
    timeouts: Timeouts
    interfaces: Mapping[str, Interface]
    idle_seconds: float | None
    write_record: Callable[[], None]
    as_aws: Strictness  # for all clients
    keeper: Keeper

    def __post_init__(self) -> None:
        self._sessions = Sessions(self.clusters, self.interfaces, self._require_room, self.counters, self.as_aws)
        self._threads = Threads(lambda: self.counters.add(Scalar.BUSY), self.keeper.on_failure)
        self._connections: set[Connection] = set()
        self._tls_connections: set[Connection] = set()
        self._port_connections: set[Connection] = set()
        self._selector = selectors.DefaultSelector()
        self._capacity, self._limit_text = _connection_limit()

        self._idle_since = real_time.monotonic()
        self._traffic = 0
        self._totals: Mapping[str, SessionTotals] | None = None
        # Reset the gauges that a killed serving process left.
        self.counters.put(connections=0, tls_connections=0, sessions=0)

        self.hsms.update()
        self.write_record()
        self._listen()

    def run(self) -> None:
        """Serve until it must stop; the connections may then still be open."""
        check_at = 0.0
        while not (reason := self.keeper.reason_to_stop()):
            if real_time.monotonic() >= check_at:
                check_at = real_time.monotonic() + _CHECK_SECONDS
                self.keeper.on_check()
                if reason := self._reason_if_idle():
                    break
                self._run_checks()

            for key, _ in self._selector.select(max(0.0, check_at - real_time.monotonic())):
                if key.fileobj is self.keeper.orders:
                    self._obey()
                    return
                self._accept(key.fileobj)  # type: ignore[arg-type] # a listener

        _log.info("stopping", extra={"reason": reason})
        self._drain()

    def close(self) -> None:
        """After :meth:`run`, drop the connections, end the threads, and end the sessions."""
        self._selector.close()
        for connection in list(self._connections):
            connection.drop()
        self.clusters.end_delays()
        self._threads.close()

        for connection in list(self._connections):
            connection.close()

    def _obey(self) -> None:
        try:
            may_drain = bool(self.keeper.orders.recv(1))
        except ConnectionError:  # the supervisor has died with unread pulses
            return
        if may_drain:
            self._drain()

    def _listen(self) -> None:
        """Register the current listeners with a new selector."""
        self._selector.close()
        self._selector = selectors.DefaultSelector()
        self._selector.register(self.keeper.orders, selectors.EVENT_READ)
        for listener in self.listeners:
            listener.setblocking(False)
            self._selector.register(listener, selectors.EVENT_READ)

    def _accept(self, listener: socket.socket) -> None:
        try:
            accepted, _ = listener.accept()
        except OSError as error:
            # The client may be gone, or this process has no descriptor left until another connection ends.
            _log.warning("a connection could not be accepted", extra={"reason": error.strerror})
            return

        self.counters.add(Scalar.ACCEPTED)
        if not self._admit(accepted, listener):
            self.counters.add(Scalar.REFUSED)
            accepted.close()

    def _admit(self, accepted: socket.socket, listener: socket.socket) -> bool:
        """Serve a connection if it passes all checks; otherwise log the reason and return False."""
        is_unix = sockets.is_unix(accepted)
        if is_unix and sockets.peer_user(accepted) not in (sockets.own_user(), 0):
            # The socket's mode normally keeps other users out, but it may have been changed.
            _log.warning("a connection of another user was refused")
            return False

        port = self.local.port if self.local and listener is self.local.tcp else None
        room = self._capacity - len(self._connections)
        if room <= 0:
            why_full = f"{self._limit_text}, and all are in use; close others."
            if port and room > -_MAX_REFUSALS:
                return self._serve(accepted, port, why_full)
            _log.warning("a connection was refused", extra={"connections": self._capacity, "reason": self._limit_text})
            self._refuse(accepted, why_full)
            return False
        if is_unix:
            return self._serve(accepted, None)
        if port:
            self._drop_a_silent_one(is_full=room == 1)
            return self._serve(accepted, port)

        if not self._has_room_for_network():
            _log.warning("a connection over TCP was refused: there are too many", extra={"reason": self._limit_text})
            return False
        if self.tls is None:
            _log.error("a connection cannot be served", extra={"reason": "there is no certificate"})
            return False
        return self._serve(accepted, self.tls)

    @staticmethod
    def _refuse(accepted: socket.socket, why: str) -> None:
        """Send the reason for a refusal without blocking; not over TCP, where the peer is still unknown."""
        if sockets.is_unix(accepted):
            try:
                accepted.setblocking(False)
                accepted.send(encode_refusal(0, ReturnCode.SESSION_COUNT, why))
            except OSError:
                _log.info("a refused connection did not wait for the reason")

    def _serve(self, accepted: socket.socket, guard: ssl.SSLContext | LocalPort | None, why_full: str = "") -> bool:
        """Hand a connection to the threads; return False if none can be started."""
        connection = Connection(accepted, guard, self._sessions, self.counters, self.timeouts, self._forget, why_full)
        self._connections.add(connection)
        if isinstance(guard, LocalPort):
            self._port_connections.add(connection)
        elif guard:
            self._tls_connections.add(connection)
        self._update_gauges()

        try:
            self._threads.add(connection)
        except RuntimeError:
            self._forget(connection)
            _log.error("a connection cannot be served", extra={"reason": NO_THREADS})
            self._refuse(accepted, NO_THREADS)
            return False
        return True

    def _forget(self, connection: Connection) -> None:
        self._idle_since = real_time.monotonic()
        self._connections.discard(connection)
        self._tls_connections.discard(connection)
        self._port_connections.discard(connection)
        self._update_gauges()

    def _require_room(self, free_sessions: int) -> None:
        """Refuse a client's extra connection to reserve two for each free session, or fewer under a low file limit."""
        reserved = 2 * free_sessions * self._capacity // _MAX_CONNECTIONS
        if self._capacity - len(self._connections) <= reserved:
            raise HsmError(ReturnCode.SESSION_COUNT, f"{self._limit_text}; the rest is kept for other clients.")

    def _has_room_for_network(self) -> bool:
        """Return whether another TLS connection fits, after dropping a silent one if necessary."""
        is_full = len(self._tls_connections) >= self._capacity - _OWNER_CONNECTIONS
        return self._drop_a_silent_one(is_full=is_full) or not is_full

    def _drop_a_silent_one(self, *, is_full: bool) -> bool:
        """Drop the oldest silent connection if there are too many, or its room is needed; return whether one was."""
        before_hello = [each for each in list(self._tls_connections) if each.served is None]
        before_secret = [each for each in list(self._port_connections) if not each.identity]
        silent = [each for each in (*before_hello, *before_secret) if not each.dropped]
        if not silent or not (is_full or len(silent) >= _MAX_SILENT):
            return False

        # Real clients speak at once; silent connections must not keep them out.
        _log.warning("a connection was ended before hello: too many are silent")
        self.counters.add(Scalar.REFUSED)
        self._drop(min(silent, key=lambda connection: connection.deadline))
        return True

    def _drop(self, connection: Connection) -> None:
        connection.drop()
        self._threads.notice_shutdown(connection)

    def _update_gauges(self) -> None:
        self.counters.put(connections=len(self._connections), tls_connections=len(self._tls_connections))

    def _reason_if_idle(self) -> str:
        limit = self.idle_seconds
        if limit is None or self._connections or real_time.monotonic() - self._idle_since < limit:
            return ""
        return f"no connection for {limit:g} s"

    def _run_checks(self) -> None:
        """Do the periodic work."""
        self._drop_overdue()
        self._update_totals()
        self.clusters.close_removed()
        self._trim_heap_if_quiet()

        if self.hsms.update():
            self._listen()
            self.write_record()

    def _drop_overdue(self) -> None:
        now = real_time.monotonic()
        lacks_threads = self._threads.are_exhausted()
        for connection in list(self._connections):
            if connection.deadline < now or (lacks_threads and connection.is_waiting):
                if not connection.dropped:
                    _log.warning("a connection took too long", extra={"peer": peer_name(connection.identity)})
                    if connection.served is None:
                        self.counters.add(Scalar.REFUSED)
                self._drop(connection)

    def _update_totals(self) -> None:
        totals = self._sessions.totals()
        self.counters.put(session_keys=sum(sum(each.keys.values()) for each in totals.values()))
        if totals != self._totals:
            write_totals(self.home, totals)
            self._totals = totals

    def _trim_heap_if_quiet(self) -> None:
        before = self._traffic
        self._traffic = self.counters.traffic()
        if self._traffic - before < _HIGH_TRAFFIC_BYTES:
            trim_heap()

    def _drain(self) -> None:
        """Stop accepting connections, and wait a limited time for the pending requests."""
        _log.info("stopping", extra={"connections": len(self._connections)})
        for listener in self.listeners:
            self._selector.unregister(listener)
            listener.close()

        end = real_time.monotonic() + _DRAIN_SECONDS
        while self._connections and real_time.monotonic() < end:
            # Repeat it: a connection that is just starting TLS does not notice.
            for connection in list(self._connections):
                connection.stop_reading()
                self._threads.notice_shutdown(connection)
            if self._selector.select(_DRAIN_POLL_SECONDS):
                return  # the second order


def _connection_limit() -> tuple[int, str]:
    """Return how many connections a daemon can have, and the beginning of a message that says so."""
    limits = {_MAX_CONNECTIONS: ""}
    if files := open_file_limit():
        reason = f", because the system lets it open {files} files (ulimit -n, LimitNOFILE)"
        limits.setdefault(files - _OTHER_DESCRIPTORS, reason)
    if selectable := sockets.selector_limit():
        limits.setdefault(selectable - _OTHER_DESCRIPTORS, f", because Python can wait for {selectable} sockets here")

    capacity = min(limits)
    return capacity, f"The daemon accepts {capacity} connections{limits[capacity]}"
