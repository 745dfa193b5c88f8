"""One connection: requests in, answers out, in the same order."""

from __future__ import annotations

import logging
import math
import socket
import ssl
import time
from collections.abc import Callable
from contextlib import suppress

from bridge.contract.requests import Served, busy, carry_out, refusal
from bridge.contract.wire import (
    LENGTH_BYTES,
    MAX_FRAME,
    MAX_FRAME_BEFORE_LOGIN,
    Malformed,
    decode_request,
    encode_refusal,
    encode_success,
    length_of,
)
from bridge.engine import ReturnCode
from bridge.engine.waiting import MustWait, let_wait
from bridge.overriding import override
from bridge.server.heavy_requests import HeavyWork, TooManyWait
from bridge.server.metrics import Counters, Scalar
from bridge.server.peer_identity import identity_of_user, peer_name
from bridge.server.sessions import Entry, Sessions
from bridge.server.threads import Peer, Threads
from bridge.server.timing import Timing
from bridge.server.tls import shake_hands, wrapped

_log = logging.getLogger(__name__)

HELLO = "hello"

_READ = 64 * 1024

_TOGETHER_NANOSECONDS = 2_000_000
"""For how long answers are collected, if the next requests are there already."""

_SLOW_NANOSECONDS = 300_000
"""Of a processor: what a signature with RSA takes, and one with P-256 does not."""

_MUCH = 64 * 1024
"""Bytes of a request that takes long, whatever it asks for."""

_SURELY_SLOW = 2
"""So many slow requests in a row, and the connection gets a thread of its own until a quick one comes."""

_LINGER_SECONDS = 1.0

_LOGINS = {"login", "loginAs"}


class Connection(Peer):
    """A connection, and what is done for it.

    Attributes:
        over_tcp: whether it came over the network.
        identity: of the peer; empty before the handshake of TLS.
        served: the session that it joined, None before ``hello``.
        deadline: a reading of ``time.monotonic`` after which the server ends it.
        over: whether it was refused or ended, and only has to go.
    """

    def __init__(
        self,
        accepted: socket.socket,
        tls: ssl.SSLContext | None,
        sessions: Sessions,
        counters: Counters,
        threads: Threads,
        heavy: HeavyWork,
        timing: Timing,
        ended: Callable[[Connection], None],
    ) -> None:
        """Take a new connection; ``tls`` is None for a Unix domain socket. ``ended`` is called once it is closed."""
        accepted.setblocking(False)
        self.socket = accepted
        self.aside = False
        self.over_tcp = tls is not None
        self.identity = b"" if tls else identity_of_user(accepted)
        self.served: Served | None = None
        self.deadline = time.monotonic() + timing.hello
        self.over = False
        self._tls = tls
        self._sessions = sessions
        self._counters = counters
        self._threads = threads
        self._heavy = heavy
        self._timing = timing
        self._ended = ended
        self._entry: Entry | None = None
        self._received = bytearray()
        self._answers = bytearray()
        self._slow = 0
        """How many requests of a quick kind took long in a row."""
        self._waits = False
        """Whether its socket blocks, because a thread is there for it alone."""
        self._ending = False

    @override
    def serve(self) -> bool:
        try:
            if self._tls is not None and not self.identity:
                self._begin_tls(self._tls)
            elif self._answers:
                self._send()
            elif self._read():
                self._answer_all()
                self._wait()
            else:
                self._ending = True
        except Malformed as malformed:
            self._give_up(str(malformed))
        except OSError:
            _log.debug("a connection broke", extra={"peer": peer_name(self.identity)})
            self._ending = True
        except Exception:
            # Whatever one connection brings about, the others go on.
            _log.exception("a connection failed", extra={"peer": peer_name(self.identity)})
            self._ending = True
        if self._ending:
            self._leave()
        return not self._ending

    def _begin_tls(self, context: ssl.SSLContext) -> None:
        """Shake hands, for which the peer may take its time until the deadline."""
        if not self._threads.pass_turn(self):
            raise OSError("no thread can wait for the peer")
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket = connection = wrapped(context, self.socket)
        connection.setblocking(True)
        self.identity = shake_hands(connection)
        connection.setblocking(False)
        self.deadline = time.monotonic() + self._timing.hello

    def _leave(self) -> None:
        if self._entry is not None:
            passed = self._threads.pass_turn(self)
            # Its end is recorded, whoever must wait for that.
            let_wait(True)
            self._sessions.leave(self._entry)
            let_wait(passed)
        self._threads.remove(self)
        self.socket.close()
        self._ended(self)

    def stop(self) -> None:
        """Let it end as soon as what was asked is answered; another thread calls this."""
        self._shut_down(socket.SHUT_RD)

    def end(self) -> None:
        """End it; another thread calls this."""
        self.over = True
        self._shut_down(socket.SHUT_RDWR)

    def _shut_down(self, how: int) -> None:
        with suppress(OSError):  # it has ended
            # Not that of ssl, which would go on without TLS.
            socket.socket.shutdown(self.socket, how)

    def _read(self) -> bool:
        """Take the bytes that have come; return False if there will be no more."""
        try:
            data = self.socket.recv(_READ)
        except (BlockingIOError, ssl.SSLWantReadError):
            return True
        self._received += data
        return bool(data)

    def _wait(self) -> None:
        """Decide how long the peer may take until it asks again."""
        if self._received:
            # The next frame has begun.
            self.deadline = min(self.deadline, time.monotonic() + self._timing.frame)
        elif self.served is not None:
            # Between two requests a client may take its time.
            self.deadline = math.inf
        elif self.deadline == math.inf:
            self.deadline = time.monotonic() + self._timing.frame

    def _answer_all(self) -> None:
        """Answer the requests that are there as a whole."""
        began = time.perf_counter_ns()
        until = began + _TOGETHER_NANOSECONDS
        while self._received and not self._ending and (frame := self._next_frame()) is not None:
            self.deadline = math.inf  # it waits for us
            self._answers += self._answer(frame, began)
            began = time.perf_counter_ns()
            if len(self._answers) >= _READ or began > until:
                self._send()
                self._threads.pass_turn(self)  # others want theirs too
                began = time.perf_counter_ns()
                until = began + _TOGETHER_NANOSECONDS
        if self.aside or self._ending:
            self._send()

    def _next_frame(self) -> bytearray | None:
        received = self._received
        if len(received) < LENGTH_BYTES:
            return None
        length = length_of(received, MAX_FRAME)
        if length > MAX_FRAME_BEFORE_LOGIN and not (self._entry and self._entry.state.user):
            raise Malformed(f"A frame has 1 to {MAX_FRAME_BEFORE_LOGIN} bytes before login, not {length}.")
        end = LENGTH_BYTES + length
        if len(received) < end:
            return None
        frame = received[LENGTH_BYTES:end]
        del received[:end]
        return frame

    @override
    def keeps_thread(self) -> bool:
        waits = self._slow >= _SURELY_SLOW
        if waits != self._waits:
            self.socket.setblocking(waits)
            self._waits = waits
        return waits

    @override
    def send_now(self) -> bool:
        if self._answers:
            try:
                del self._answers[: self.socket.send(self._answers)]
            except OSError:  # it cannot take them now, or has ended
                return False
        return not self._answers

    def _send(self) -> None:
        """Send the answers; who does not read them in time is ended, and sends nothing more meanwhile."""
        if not self._waits:
            if self.send_now():
                return
            if not self._threads.pass_turn(self):
                raise OSError("no thread can wait for the peer")
            self.socket.setblocking(True)
        self.deadline = time.monotonic() + self._timing.frame
        self.socket.sendall(self._answers)
        if not self._waits:
            self.socket.setblocking(False)
        self.deadline = math.inf if self.served else self.deadline
        self._answers.clear()

    def _answer(self, frame: bytearray, began: int) -> bytes:
        number, name, arguments = decode_request(frame)
        if self.served is None:
            if name != HELLO:
                raise Malformed(f"The first request of a connection is hello, not {name[:32]!r}.")
            if not self._threads.pass_turn(self):
                self._ending = True
                return busy(number)
            answer, failed = self._hello(number, arguments)
        else:
            method = self.served.methods.get(name)
            if method is None:
                return encode_refusal(number, ReturnCode.ARGUMENTS_BAD, f"There is no method {name[:32]!r}.")
            is_quick = len(arguments) <= method.quick and len(frame) < _MUCH
            carried_out = self._at_once(self.served, number, name, arguments) if is_quick else None
            if carried_out is None:
                try:
                    carried_out = self._aside(self.served, number, name, arguments)
                except TooManyWait:
                    self._counters.add(Scalar.BUSY)
                    return busy(number)
            answer, failed = carried_out
        self._counters.count(name, failed, time.perf_counter_ns() - began, LENGTH_BYTES + len(frame), len(answer))
        return answer

    def _at_once(
        self, served: Served, number: int, name: str, arguments: tuple[object, ...]
    ) -> tuple[bytes, bool] | None:
        """Return the answer, and whether it is a refusal; None if that must wait for something."""
        # Some only seem slow, because the thread had no processor. To ask for its own time is a system call, in which
        # it may lose the processor again, while the others wait for Python's lock.
        clock = time.thread_time_ns if self._slow and not self._waits else time.perf_counter_ns
        if self._slow:
            self._threads.pass_turn(self, to_new=self._slow >= _SURELY_SLOW)
        began = clock()
        try:
            result = carry_out(number, name, served, arguments)
        except MustWait:
            return None
        self._slow = self._slow + 1 if clock() - began > _SLOW_NANOSECONDS else 0
        return result

    def _aside(self, served: Served, number: int, name: str, arguments: tuple[object, ...]) -> tuple[bytes, bool]:
        """Let others go on meanwhile; return as :meth:`_at_once`.

        Raises:
            TooManyWait: if it cannot be carried out now.
        """
        self._send()
        if not self._threads.pass_turn(self):
            raise TooManyWait
        with self._heavy.place(name):
            answer, failed = carry_out(number, name, served, arguments)
        if self._entry is None:
            raise AssertionError("hello has found one")
        if name in _LOGINS:
            self._log_login(self._entry, failed=failed)
        elif name == "close" and not failed:
            self._sessions.end(self._entry)
            self._ending = True
        return answer, failed

    def _hello(self, number: int, arguments: tuple[object, ...]) -> tuple[bytes, bool]:
        """Find a session; return the answer, and whether it is a refusal."""
        try:
            self._entry, self.served, result = self._sessions.hello(self.identity, arguments)
        except Exception as error:
            code, message = refusal(HELLO, error)
            # A client whose session has ended may ask for a new one.
            self._ending = code is not ReturnCode.SESSION_HANDLE_INVALID
            return encode_refusal(number, code, message), True
        return encode_success(number, result), False

    def _log_login(self, entry: Entry, *, failed: bool) -> None:
        user = entry.state.user
        extra = {"session": entry.state.number, "peer": peer_name(self.identity)}
        if failed or user is None:
            # Without the name: some type their password there.
            _log.warning("login refused", extra=extra)
        else:
            _log.info("login", extra={**extra, "user": user.name, "client": entry.served.client})

    def _give_up(self, reason: str) -> None:
        """Tell a peer that does not speak the protocol why its connection ends, if it can be told."""
        told, self.over, self._ending = bool(self.identity), True, True
        self._counters.add(Scalar.MALFORMED if told else Scalar.REFUSED)
        _log.warning("a connection was ended", extra={"peer": peer_name(self.identity), "reason": reason})
        with suppress(OSError):
            if told:
                self._answers += encode_refusal(0, ReturnCode.ARGUMENTS_BAD, reason)
                self._send()
            # The system throws away what was sent, such as an alert of TLS, to a peer whose own bytes were never read.
            self.deadline = time.monotonic() + _LINGER_SECONDS
            self._shut_down(socket.SHUT_WR)
            self.socket.setblocking(self._threads.pass_turn(self))
            while socket.socket.recv(self.socket, _READ):
                pass
