"""The daemon's side of one connection: read requests and answer them in order."""

from __future__ import annotations

import logging
import math
import socket
import ssl
import threading
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import override

from bridge.contract.protocol_frames import (
    LENGTH_BYTES,
    MAX_FRAME,
    MAX_FRAME_BEFORE_LOGIN,
    MalformedFrame,
    decode_request,
    encode_refusal,
    encode_success,
    length_of,
)
from bridge.contract.request_dispatch import RequestContext, execute, refusal
from bridge.engine import HsmError, ReturnCode
from bridge.server.client_sessions import Entry, Sessions
from bridge.server.link import HELLO
from bridge.server.local_access import LocalPort, WrongSecret
from bridge.server.metrics import Counters, Scalar
from bridge.server.peer_identity import door_of, identity_of_user, peer_name
from bridge.server.threads import BLOCKED_SECONDS, Peer
from bridge.server.timeouts import Timeouts
from bridge.server.tls import handshake, wrap_socket
from bridge.system import real_time
from bridge.system.sockets import send_without_delay

_log = logging.getLogger(__name__)

_READ_BYTES = 64 * 1024  # a longer request always counts as slow
# Headers of short frames, by frame size. Most reads return exactly one such frame, which needs no buffer.
_SHORT_HEADERS = {LENGTH_BYTES + length: length.to_bytes(LENGTH_BYTES) for length in range(1, 2048)}
_SLOW_NANOSECONDS = 300_000  # an RSA signature takes longer, a P-256 signature does not
# A slow request adds to its method's score, and a quick one takes 1 off. Slow ones count more, because a C program
# asks for the size of each RSA signature with the same method.
_SLOW_POINTS = 2
_WORKER_SCORE = 5  # the highest score, at which a quick method gets a worker
_LINGER_SECONDS = 1.0
_WAIT_SECONDS = 0.1  # a thread that waits for the peer looks this often whether the connection was dropped
_LOGINS = {"login", "loginAs"}
_LEAVING = {"logout", "close"}
_USING_A_KEY = {"sign", "verify", "encrypt", "decrypt", "begin", "whole", "atOnce", "check"}  # the last four are C's


class Connection(Peer):
    """One client connection."""

    def __init__(
        self,
        accepted: socket.socket,
        guard: ssl.SSLContext | LocalPort | None,
        sessions: Sessions,
        counters: Counters,
        timeouts: Timeouts,
        on_close: Callable[[Connection], None],
        why_full: str = "",
    ) -> None:
        """Set up an accepted connection.

        Args:
            guard: identifies its peer; None for a Unix domain socket.
            why_full: the refusal for a peer at the local port, once it has shown the secret.
        """
        accepted.setblocking(False)
        self.socket = accepted
        self.ended = False  # nothing more is read or answered
        self.identity = b""  # empty before the TLS handshake, or the secret of the local port
        if guard is None:
            self.identity = identity_of_user(accepted)
        self.served: RequestContext | None = None  # None before hello
        self.deadline = real_time.monotonic() + timeouts.hello  # the server drops the connection after it
        self.dropped = False
        self.is_waiting = False  # it ties up a thread that waits for the peer

        self._guard = guard
        self._sessions = sessions
        self._counters = counters
        self._timeouts = timeouts
        self._on_close = on_close
        self._why_full = why_full

        self._shutdown: int | None = None  # how another thread has shut the socket down
        self._closing = threading.Lock()  # that thread must not hit a later socket with the same descriptor

        self._entry: Entry | None = None
        self._may_be_shut_out = False  # by the enforcement of mutual TLS
        self._received = bytearray()
        self._has_deferred_request = False  # the reader has left a complete request for a worker
        self._slow_scores: dict[str, int] = {}  # by method

    @override
    def serve(self, quick_only: bool) -> bool:
        if quick_only and self.served is None:
            return True

        try:
            if not self.identity:
                self._identify_peer()
                return True

            if not self._has_deferred_request:
                data = self.socket.recv(_READ_BYTES)
                is_one_request = data[:LENGTH_BYTES] == _SHORT_HEADERS.get(len(data)) and not self._received
                if quick_only and is_one_request:
                    is_slow = self._answer(data[LENGTH_BYTES:], True)
                    if not is_slow:
                        return False
                self._received += data
                self.ended = not data
            return self._answer_all(quick_only)
        except BlockingIOError, TimeoutError, ssl.SSLWantReadError:
            # On Windows, a socket that was shut down does not become readable.
            self.ended = self._shutdown is not None
            return False
        except WrongSecret as error:
            self._note_abort(str(error.strerror))
        except MalformedFrame as malformed:
            self._abort(ReturnCode.ARGUMENTS_BAD, str(malformed))
        except MemoryError as error:
            self._received = bytearray()
            self._abort(*refusal("a request", error))
        except OSError:
            _log.debug("a connection broke", extra={"peer": peer_name(self.identity)})
            self.ended = True
        except Exception:
            # One failing connection must not stop the others.
            _log.exception("a connection failed", extra={"peer": peer_name(self.identity)})
            self.ended = True
        return True

    def _identify_peer(self) -> None:
        if isinstance(self._guard, ssl.SSLContext):
            self._begin_tls(self._guard)
        elif self._guard is not None:
            self._guard.admit(self.socket, self._received)
            self._received.clear()
            if self._why_full:
                self._note_abort(self._why_full)
                self._send(encode_refusal(0, ReturnCode.SESSION_COUNT, self._why_full))
                self._linger()
            else:
                self.identity = identity_of_user(self.socket)

    def _begin_tls(self, context: ssl.SSLContext) -> None:
        """Do the TLS handshake, which may block until the deadline."""
        send_without_delay(self.socket)
        connection = wrap_socket(context, self.socket)
        self.socket = connection

        self.identity = self._wait_for_peer(partial(handshake, connection))
        self._may_be_shut_out = door_of(self.identity).is_closed_by_mutual_tls

        self.deadline = real_time.monotonic() + self._timeouts.hello

    def _wait_for_peer[T](self, call: Callable[[], T]) -> T:
        """Make a call that may block on the socket, until the connection is dropped."""
        self.is_waiting = True
        self.socket.settimeout(_WAIT_SECONDS)
        try:
            while self._shutdown != socket.SHUT_RDWR:
                try:
                    return call()
                except TimeoutError as error:
                    if error.errno is not None:  # the network has given up, not Python
                        raise ConnectionAbortedError from error
            raise ConnectionAbortedError
        finally:
            self.is_waiting = False
            self.socket.setblocking(False)

    @override
    def close(self) -> None:
        if self._entry is not None:
            self._sessions.leave(self._entry)
        with self._closing:
            self.socket.close()
        self._on_close(self)

    def stop_reading(self) -> None:
        """End the connection once its pending requests are answered; called from another thread."""
        if self._shutdown is None:
            self._shutdown = socket.SHUT_RD
        self._shut_down(socket.SHUT_RD)

    def drop(self) -> None:
        """End the connection now; called from another thread."""
        self.dropped = True
        self._shutdown = socket.SHUT_RDWR
        self._shut_down(socket.SHUT_RDWR)

    def _shut_down(self, how: int) -> None:
        with self._closing, suppress(OSError):  # it is closed already
            # SSLSocket.shutdown would continue without TLS.
            socket.socket.shutdown(self.socket, how)

    def _answer_all(self, quick_only: bool) -> bool:
        """Answer all complete requests in the buffer; the result is that of :meth:`serve`."""
        received = self._received
        is_slow = False
        while len(received) >= LENGTH_BYTES and not self.ended:
            length = length_of(received, MAX_FRAME)
            if length > MAX_FRAME_BEFORE_LOGIN and not (self._entry and self._entry.state.user):
                raise MalformedFrame(f"A frame has 1 to {MAX_FRAME_BEFORE_LOGIN} bytes before login, not {length}.")
            end = LENGTH_BYTES + length
            if len(received) < end:
                break

            self.deadline = math.inf  # the peer is waiting for us
            if quick_only and length > _READ_BYTES:
                is_slow = True
            else:
                with memoryview(received)[LENGTH_BYTES:end] as frame:
                    is_slow = self._answer(frame, quick_only)

            self._has_deferred_request = is_slow and quick_only
            if self._has_deferred_request:
                return True
            del received[:end]

        if received or (self.served is None and self.deadline == math.inf):
            # A frame is incomplete, or hello is missing. There is no deadline between two requests.
            self.deadline = min(self.deadline, real_time.monotonic() + self._timeouts.frame)
        return is_slow

    def _answer(self, frame: bytes | memoryview, quick_only: bool) -> bool:
        """Answer a request, unless it is slow and ``quick_only`` is set; return whether it is slow."""
        began = real_time.perf_counter_ns()
        served = self.served
        number, name, arguments = decode_request(frame)

        method = served.methods.get(name) if served else None
        score = self._slow_scores.get(name, 0)
        is_slow = method is None or len(arguments) > method.quick or score == _WORKER_SCORE
        if quick_only and is_slow:
            return True

        refusal = self._refusal_if_shut_out(number, name) if self._may_be_shut_out else None
        if served is None:
            answer, failed = self._answer_hello(number, name, arguments)
        elif method is None:
            self._send(encode_refusal(number, ReturnCode.ARGUMENTS_BAD, f"There is no method {name[:32]!r}."))
            return True
        elif refusal:
            answer = refusal
            failed = True
        elif is_slow:
            answer, failed = self._execute_slow(number, name, served, arguments)
        else:
            answer, failed = execute(number, name, served, arguments)

        took = real_time.perf_counter_ns() - began
        if took > _SLOW_NANOSECONDS:
            self._note_slow_request(name, took)
        elif score:
            self._slow_scores[name] = score - 1
        self._counters.count(name, failed, took, LENGTH_BYTES + len(frame), len(answer))

        try:
            sent = self.socket.send(answer)
        except BlockingIOError, TimeoutError, ssl.SSLWantWriteError:
            sent = 0
        if sent < len(answer):
            self._send(memoryview(answer)[sent:])
        return is_slow

    def _note_slow_request(self, name: str, nanoseconds: int) -> None:
        """Raise a method's score, to the highest one if the request was long enough to block the reader.

        On a busy machine, any request may be slow once or twice. A worker would make the next ones slower still,
        because it competes with the reader for the GIL.
        """
        if nanoseconds > BLOCKED_SECONDS * 1e9:
            self._slow_scores[name] = _WORKER_SCORE
        else:
            self._slow_scores[name] = min(self._slow_scores.get(name, 0) + _SLOW_POINTS, _WORKER_SCORE)

    def _refusal_if_shut_out(self, number: int, name: str) -> bytes | None:
        """Return the refusal of a request if the HSMs no longer let this client connect; it may still leave."""
        entry = self._entry
        # The use of a key checks this itself, and twice would slow it down.
        if entry is None or (entry.state.user and name in _USING_A_KEY) or name in _LEAVING:
            return None

        try:
            entry.require_connection()
        except HsmError as error:
            return encode_refusal(number, error.code, error.message)
        return None

    def _execute_slow(
        self, number: int, name: str, served: RequestContext, arguments: tuple[object, ...]
    ) -> tuple[bytes, bool]:
        """Execute a slow request, and handle login and close."""
        answer, failed = execute(number, name, served, arguments)

        if self._entry is not None and name in _LOGINS:
            self._log_login(self._entry, failed=failed)
        elif self._entry is not None and name == "close" and not failed:
            self._sessions.end(self._entry)
            self.ended = True
        return answer, failed

    def _send(self, answer: bytes | memoryview) -> None:
        """Block until the peer has read an answer, or the deadline passes; no requests are read meanwhile."""
        deadline = self.deadline
        self.deadline = real_time.monotonic() + self._timeouts.frame
        rest = memoryview(answer)
        while rest:
            sent = self._wait_for_peer(partial(self.socket.send, rest))
            rest = rest[sent:]
        self.deadline = deadline

    def _answer_hello(self, number: int, name: str, arguments: tuple[object, ...]) -> tuple[bytes, bool]:
        """Open or join a session; return the answer, and whether it is a refusal."""
        if name != HELLO:
            raise MalformedFrame(f"The first request of a connection is hello, not {name[:32]!r}.")

        try:
            self._entry, self.served, result = self._sessions.hello(self.identity, arguments)
        except Exception as error:
            code, message = refusal(HELLO, error)
            # A client whose session has ended may ask for a new one.
            self.ended = code is not ReturnCode.SESSION_HANDLE_INVALID
            return encode_refusal(number, code, message), True
        return encode_success(number, result), False

    def _log_login(self, entry: Entry, *, failed: bool) -> None:
        user = entry.state.user
        extra = {"session": entry.state.number, "peer": peer_name(self.identity)}
        if failed or user is None:
            # Do not log the name: people sometimes type their password there.
            _log.warning("login refused", extra=extra)
        else:
            _log.info("login", extra={**extra, "user": user.name, "client": entry.served.client})

    def _note_abort(self, reason: str) -> None:
        """End the connection, and count and log that."""
        self.dropped = True
        self.ended = True
        if self.identity:
            self._counters.add(Scalar.MALFORMED)
        else:
            self._counters.add(Scalar.REFUSED)
        _log.warning("a connection was ended", extra={"peer": peer_name(self.identity), "reason": reason})

    def _abort(self, code: ReturnCode, reason: str) -> None:
        """End the connection, and send the reason unless the TLS handshake failed."""
        self._note_abort(reason)
        with suppress(OSError, MemoryError):
            if self.identity:
                self._send(encode_refusal(0, code, reason))
            self._linger()

    def _linger(self) -> None:
        """Read the rest: closing with unread data would discard what was sent, such as a TLS alert."""
        self.deadline = real_time.monotonic() + _LINGER_SECONDS
        self._shut_down(socket.SHUT_WR)
        while self._wait_for_peer(partial(socket.socket.recv, self.socket, _READ_BYTES)):
            pass
