"""A Python client's connection to a daemon: send a request, read its answer."""

from __future__ import annotations

import socket
import threading

import msgpack

from bridge.contract.protocol_frames import (
    LENGTH_BYTES,
    MAX_FRAME,
    MAX_FRAME_BEFORE_LOGIN,
    MalformedFrame,
    encode_frame,
    length_of,
    unpack,
)
from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.findings.callers import CALLER
from bridge.server.endpoint import UNIX, failure_reason
from bridge.system import real_time

HELLO = "hello"
_READ_BYTES = 64 * 1024


class Link:
    """A thread-safe connection. It never resends a request: only the caller can judge whether that is safe."""

    def __init__(self, connection: socket.socket, where: str, timeout: float) -> None:
        """Wrap a connected socket; ``where`` names the daemon in messages, and a request has ``timeout`` seconds."""
        self.logged_in = False  # the daemon accepts long requests only after login
        self._socket = connection
        self.where = where
        self._timeout = timeout
        self._lock = threading.Lock()
        self._lost = False

    def call(self, method: str, *arguments: object) -> object:
        """Send a request and return its result, with arrays as tuples.

        Raises:
            HsmError: the daemon's refusal; ``DEVICE_REMOVED`` if the connection is lost; ``DEVICE_ERROR`` for an
                invalid answer; ``ARGUMENTS_BAD`` or ``DATA_LEN_RANGE`` if the request cannot be sent.
        """
        with self._lock:
            if self._lost:
                raise HsmError(
                    ReturnCode.DEVICE_REMOVED,
                    f"There is no connection with the daemon at {self.where} any more: connect, and log in, again.",
                )

            number = CALLER.thread or 1
            request = self._encode(number, method, arguments)
            answered = 0
            try:
                answered, code, content = exchange(self._socket, request, real_time.monotonic() + self._timeout)
            except OSError as error:
                raise self._connection_error(method, error) from None
            except MalformedFrame:
                raise self.invalid_answer(method) from None
            finally:
                if answered != number:
                    # A late answer would be mistaken for that of the next request.
                    self._disconnect()

            is_connection_refused = answered == 0 and code != 0
            if answered != number and not is_connection_refused:
                raise self.invalid_answer(method)
            if code:
                raise _refusal(code, content)
            return content

    def close(self) -> None:
        """Close the connection; closing twice does nothing."""
        with self._lock:
            self._disconnect()

    def invalid_answer(self, method: str) -> HsmError:
        """Return the error for an answer that violates the protocol."""
        return HsmError(
            ReturnCode.DEVICE_ERROR,
            f"The daemon at {self.where} gave an answer to {method} that cannot be understood: "
            "use one of the same release.",
        )

    def _disconnect(self) -> None:
        self._lost = True
        self.logged_in = False
        self._socket.close()

    def _encode(self, number: int, method: str, arguments: tuple[object, ...]) -> bytes:
        try:
            body: bytes = msgpack.packb([number, method, *arguments])
        except OverflowError, ValueError:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"An argument of {method} cannot be sent: a number has more than 64 bits, or a text is not Unicode.",
            ) from None

        limit = MAX_FRAME if self.logged_in else MAX_FRAME_BEFORE_LOGIN
        if len(body) > limit:
            when = "" if self.logged_in else " before login"
            raise HsmError(
                ReturnCode.DATA_LEN_RANGE,
                f"A request has at most {limit} bytes{when}, and this one has {len(body)}: send it in pieces.",
                finding="too-much-data" if self.logged_in else NO_FINDING,
            )
        return encode_frame(body)

    def _connection_error(self, method: str, error: OSError) -> HsmError:
        why = failure_reason(error)
        if method != HELLO:
            message = (
                f"The connection with the daemon at {self.where} was lost before it answered {method} ({why}): "
                "the outcome is not known. "
                "Connect again and check; `hsmbridge status` reports a daemon on this machine."
            )
        elif self.where.startswith(UNIX) or isinstance(error, TimeoutError):
            message = (
                f"The daemon at {self.where} did not answer ({why}): try again. "
                "On its machine `hsmbridge status` shows whether it runs, and serve.log in its home what happened."
            )
        else:
            message = (
                f"The daemon at {self.where} ended the connection at its beginning ({why}): "
                "over TLS it accepts only client certificates of its own CA that are not revoked, "
                "and those of the HSM's trust anchors."
            )
        return HsmError(ReturnCode.DEVICE_REMOVED, message)


def _refusal(code: int, content: object) -> HsmError:
    message = ""
    finding = NO_FINDING
    match content:
        case str():
            message = content
        case (str(text), str(name)):
            message = text
            finding = name

    if code not in set(ReturnCode):  # any program may answer at an address
        code = ReturnCode.GENERAL_ERROR
    return HsmError(ReturnCode(code), message, finding=finding, is_recorded=bool(finding))


def exchange(connection: socket.socket, request: bytes, end: float) -> tuple[int, int, object]:
    """Send a request; return the number, code and content of its answer.

    Args:
        end: the deadline, on the clock of :func:`real_time.monotonic`.

    Raises:
        MalformedFrame: if the answer violates the protocol.
        OSError: if the connection breaks, or the deadline passes.
    """
    connection.settimeout(_seconds_until(end))
    connection.sendall(request)

    header = _read(connection, LENGTH_BYTES, end)
    body = _read(connection, length_of(header, MAX_FRAME), end)
    answer = unpack(body)
    if type(answer) is not tuple or len(answer) != 3 or type(answer[0]) is not int or type(answer[1]) is not int:
        raise MalformedFrame
    return answer


def _read(connection: socket.socket, count: int, end: float) -> bytes:
    data = bytearray()
    while len(data) < count:
        connection.settimeout(_seconds_until(end))
        piece = connection.recv(min(count - len(data), _READ_BYTES))
        if not piece:
            raise ConnectionResetError(None, "the daemon ended it")
        data += piece
    return bytes(data)


def _seconds_until(end: float) -> float:
    left = end - real_time.monotonic()
    if left <= 0:
        raise TimeoutError
    return left
