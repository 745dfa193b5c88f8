"""A client of the protocol in docs/development/protocol.md, which can send invalid requests as easily as valid ones."""

from __future__ import annotations

import itertools
import socket
import ssl
import struct
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgpack

from bridge.contract.release import PROTOCOL
from bridge.engine import HsmError, ReturnCode
from support.waiting import PATIENCE


def with_length(body: bytes) -> bytes:
    """Return bytes as a frame."""
    return struct.pack(">I", len(body)) + body


def frame(*message: object) -> bytes:
    """Return a message as a frame."""
    return with_length(msgpack.packb(list(message)))


class Ended(Exception):
    """The daemon ended the connection; holds its last message with the number 0, if any."""

    def __init__(self, code: ReturnCode | None = None, message: str | None = None) -> None:
        super().__init__(code, message)
        self.code = code
        self.message = message


class Peer:
    """One connection."""

    def __init__(self, connection: socket.socket) -> None:
        self.socket = connection
        self.token = b""
        self._numbers = itertools.count(1)
        self._received = bytearray()

    @classmethod
    def unix(cls, path: Path) -> Peer:
        connection = socket.socket(socket.AF_UNIX)
        connection.settimeout(PATIENCE)
        try:
            connection.connect(str(path))
        except OSError:
            connection.close()
            raise
        return cls(connection)

    @classmethod
    def tls(cls, address: tuple[str, int], context: ssl.SSLContext) -> Peer:
        with socket.create_connection(address, PATIENCE) as connection:  # wrap_socket takes over its descriptor
            return cls(context.wrap_socket(connection, server_hostname=address[0]))

    def send(self, method: object, *arguments: object) -> int:
        """Send a request and return its number."""
        number = next(self._numbers)
        # If the daemon has closed the connection, its reason can still be read.
        with suppress(BrokenPipeError):
            self.send_frame(msgpack.packb([number, method, *arguments]))
        return number

    def send_frame(self, body: bytes) -> None:
        self.socket.sendall(with_length(body))

    def receive(self) -> Any:
        """Return the next message; raises :class:`Ended`."""
        (length,) = struct.unpack(">I", self._read(4))
        message = msgpack.unpackb(self._read(length), max_bin_len=length, max_str_len=length)
        if message[0] == 0:
            raise Ended(ReturnCode(message[1]), message[2])
        return message

    def _read(self, count: int) -> bytes:
        while len(self._received) < count:
            try:
                chunk = self.socket.recv(65536)
            except ConnectionError, ssl.SSLEOFError:
                chunk = b""
            if not chunk:
                raise Ended
            self._received += chunk
        data = bytes(self._received[:count])
        del self._received[:count]
        return data

    def result(self, number: int) -> Any:
        """Return the result in the next message, which must answer this request; raises HsmError or :class:`Ended`."""
        answered, code, content = self.receive()
        assert answered == number
        if code:
            raise HsmError(ReturnCode(code), content)
        return content

    def call(self, method: object, *arguments: object) -> Any:
        return self.result(self.send(method, *arguments))

    def hello(self, **options: object) -> Any:
        """Send hello, store the session's token, and return the answer."""
        answer = self.call("hello", [PROTOCOL], options)
        self.token = answer["session"]
        return answer

    def open_session(self, login: tuple[str, bytes] | None = None, **options: object) -> Peer:
        """Send hello, and log in if a login is given; close the connection if that fails."""
        try:
            self.hello(**options)
            if login:
                self.call("login", *login)
        except BaseException:
            self.close()
            raise
        return self

    def is_ended(self) -> bool:
        """Wait for the next message, and return whether the daemon ended the connection instead."""
        with suppress(Ended):
            return not self.receive()
        return True

    def close(self) -> None:
        self.socket.close()

    def __enter__(self) -> Peer:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
