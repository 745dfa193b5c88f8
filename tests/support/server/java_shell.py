"""The Java client in a JVM of its own, driven over pipes, and a fake daemon for it."""

import itertools
import os
import socket
import struct
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import msgpack
import pytest

from bridge.jvm import jar_path
from support.paths import TESTS
from support.server.peer import frame
from support.short_lived import QUICK_START
from support.waiting import PATIENCE

SOURCES = TESTS / "server/java_client/java"
SIGN = ("sign", 1, 2, b"", b"data")  # a fake daemon answers it with SIGNATURE
SIGNATURE = b"signature"
BREAK = b""  # as an answer, ends the connection


class Refused(Exception):
    """A command threw an exception; the code is 1 unless it is an HsmException."""

    def __init__(self, code: int, message: str) -> None:
        super().__init__(f"0x{code:x} {message}")
        self.code = code
        self.message = message


class Shell:
    """One JVM, whose commands are tests/server/java_client/java/Shell.java's."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        self._process = process
        self._numbers = itertools.count(1)
        self._answers: dict[int, tuple[int, Any]] = {}
        self._news = threading.Condition()
        self._writing = threading.Lock()
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def begin(self, method: str, *arguments: object) -> int:
        """Send a command, and return its number."""
        with self._writing:
            number = next(self._numbers)
            absent = 0 if method in ("generateToken", "tokenInfo") else b""  # no key, or no parameter
            encoded = [absent if argument is None else argument for argument in arguments]
            self._process.stdin.write(frame(number, method, *encoded))
            self._process.stdin.flush()
        return number

    def end(self, number: int) -> Any:
        """Wait for a command's result; raises :class:`Refused`."""
        with self._news:
            assert self._news.wait_for(lambda: number in self._answers, PATIENCE), "no answer"
            code, result = self._answers.pop(number)
        if code:
            raise Refused(code, result)
        return result

    def call(self, method: str, *arguments: object) -> Any:
        return self.end(self.begin(method, *arguments))

    def outcome(self, method: str, *arguments: object) -> str:
        """Send a command; return "fine", or the message of its exception."""
        try:
            self.call(method, *arguments)
        except Refused as refused:
            return refused.message
        return "fine"

    def refused(self, code: int, *command: Any) -> str:
        """Expect a command to be refused with a code, and return the message."""
        with pytest.raises(Refused) as caught:
            self.call(*command)
        assert caught.value.code == code, caught.value
        return caught.value.message

    def open(self, where: Path | Mapping[str, object], **options: object) -> None:
        """Open the engine of this JVM; an empty ``where`` means the Python process that hosts it."""
        self.call("open", {"socket": str(where)} if isinstance(where, Path) else where, options)

    def _read(self) -> None:
        while len(header := self._process.stdout.read(4)) == 4:
            body = self._process.stdout.read(struct.unpack(">I", header)[0])
            number, code, result = msgpack.unpackb(body, max_bin_len=1 << 22)
            with self._news:
                self._answers[number] = code, result
                self._news.notify_all()


@contextmanager
def shell(
    java: Sequence[object], classes: Path, *options: str, environment: Mapping[str, str] | None = None
) -> Iterator[Shell]:
    """Start a JVM with the command ``java``; it must exit cleanly afterwards."""
    paths = os.pathsep.join([str(jar_path()), str(classes)])
    command = [*map(str, java), *QUICK_START, *options, "-cp", paths, "io.hsmbridge.socket.Shell"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment) as process:
        try:
            yield Shell(process)
            process.stdin.close()
            assert process.wait(PATIENCE) == 0
        except BaseException:
            process.kill()
            raise


Handler = Callable[[Sequence[Any]], bytes | None]  # returns the answer to a request; None for silence


class Fake:
    """A daemon that opens sessions, and passes other requests to a handler; a ``late`` one has a backlog of one."""

    def __init__(self, path: Path, handler: Handler, late: float = 0) -> None:
        self.path = path
        self.requests: list[Sequence[Any]] = []
        self.connections = 0
        self.handler = handler
        self.hook: Handler = self.honest  # gets every request, including hello and login
        self._open: list[socket.socket] = []
        self._listener = socket.socket(socket.AF_UNIX)
        self._listener.bind(str(path))
        self._listener.listen(0 if late else 64)
        threading.Thread(target=self._accept, args=(late,), daemon=True).start()

    def _accept(self, late: float) -> None:
        time.sleep(late)
        with suppress(OSError):  # the listener was closed
            while True:
                connection, _ = self._listener.accept()
                self.connections += 1
                self._open.append(connection)
                threading.Thread(target=self._serve, args=(connection,), daemon=True).start()

    def _serve(self, connection: socket.socket) -> None:
        with connection, connection.makefile("rb") as stream, suppress(OSError):
            while len(header := stream.read(4)) == 4:
                answer = self.hook(msgpack.unpackb(stream.read(struct.unpack(">I", header)[0]), max_bin_len=1 << 20))
                if answer == BREAK:
                    connection.shutdown(socket.SHUT_RDWR)  # closing alone would leave it open for the stream
                    return
                connection.sendall(answer or b"")

    def honest(self, request: Sequence[Any]) -> bytes | None:
        """Answer hello, login and close as a real daemon does, and other requests with the handler."""
        number, method = request[:2]
        if method == "hello":
            token = request[3].get("session", bytes(32))
            answer = {"session": token, "max_frame": 1 << 20, "max_data": (1 << 20) - 4096}
            return frame(number, 0, answer)
        if method == "strictness":  # each new provider asks
            return frame(number, 0, "false")
        self.requests.append(request)
        return (
            frame(number, 0, None)
            if method in ("login", "close", "recordFailure", "recordClue")
            else self.handler(request)
        )

    def count(self, method: str) -> int:
        return sum(request[1] == method for request in self.requests)

    def send_unasked(self, data: bytes) -> None:
        """Send bytes over the first connection."""
        self._open[0].sendall(data)

    def end_connections(self) -> None:
        """End every connection, and go on listening."""
        while self._open:
            with suppress(OSError):
                self._open.pop().shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        """Stop listening, and end every connection."""
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self.end_connections()


def scripted(*steps: bytes | int | None, delay: float = 0) -> Handler:
    """Return a handler that first follows the steps (BREAK, a code to refuse with, None for silence), then succeeds."""
    remaining = iter(steps)

    def handle(request: Sequence[Any]) -> bytes | None:
        time.sleep(delay)
        step = next(remaining, 0)
        if step == 0:
            return frame(request[0], 0, SIGNATURE if request[1] == "sign" else 7)
        return frame(request[0], step, "not now") if isinstance(step, int) else step

    return handle


def silent(_request: Sequence[Any]) -> None:
    """Never answer."""
