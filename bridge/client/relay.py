"""The relay of a tree's C libraries: it reads their configuration, and speaks TLS for them.

The libraries link no TLS: a second OpenSSL would clash with that of their program, and the engine runs inside the
first. A library starts one relay, with a socket as its standard input. For each request it sends a new socket over that
one, so the relay needs no file, and serves forked workers also after they have changed their user. It ends when the
last process has closed its end. ``bridge/pkcs11/native/tree/relay.c`` is the other side.

A request begins with a line. ``describe`` is answered with lines of fields, separated by tabs: ``log``, ``version``,
and then ``slot`` for each cluster or else ``error``. A slot's name begins a connection to its cluster.
"""

from __future__ import annotations

import hashlib
import os
import select
import socket
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from bridge.client.configuration import Configuration, default_log
from bridge.client.target import Target
from bridge.client.tree import Component, Tree
from bridge.contract.protocol_frames import LENGTH_BYTES, MalformedFrame, decode_request, encode_refusal
from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.slot_options import SlotOptions
from bridge.process_privacy import forget_secrets
from bridge.quoting import printable

_DESCRIBE = b"describe\n"
_NAME_LENGTH = 24
_CHUNK_BYTES = 64 * 1024  # more than a TLS record, so that nothing stays in OpenSSL's buffer unseen by poll
_SPIN_SECONDS = 0.0003  # about as long as a quick request takes
_ALONE_SECONDS = 0.01


class _Traffic:
    """Waits for the messages of all connections.

    Waking up twice for each request costs an eighth of the rate, so a connection polls for a moment before it sleeps.
    It does so only while no other connection is busy, whose thread would have to wait for it.
    """

    def __init__(self) -> None:
        self._last: select.poll | None = None
        self._alone_from = 0.0

    def wait(self, connection: select.poll) -> list[tuple[int, int]]:
        """Return the descriptors of a connection that can be read, with their events."""
        now = time.perf_counter()
        if self._last is not connection:
            self._last = connection
            self._alone_from = now + _ALONE_SECONDS

        end = now
        if now > self._alone_from:
            end += _SPIN_SECONDS
        while time.perf_counter() < end:
            if ready := connection.poll(0):
                return ready
            os.sched_yield()
        return connection.poll()


class Relay:
    """Serves the requests of one library, each in a thread."""

    def __init__(self, component: Component, file: Path | None) -> None:
        self._component = component
        self._file = file
        # A slot's name is a hash of its cluster. So a running program never moves to another cluster: neither if the
        # file changes, nor if a new relay takes the place of this one.
        self._targets: dict[bytes, Target] = {}
        self._traffic = _Traffic()

    def run(self, control: socket.socket) -> None:
        """Serve requests until the control socket is closed; the connections that are open then go on."""
        while True:
            data, descriptors, _, _ = socket.recv_fds(control, 1, 1)
            if not data:
                return
            for descriptor in descriptors:
                library = socket.socket(fileno=descriptor)
                threading.Thread(target=self._serve, args=(library,)).start()

    def _serve(self, library: socket.socket) -> None:
        # After an OSError one side is gone, and the other sees its connection end.
        with library, suppress(OSError):
            with library.makefile("rb", buffering=0) as stream:
                line = stream.readline(_NAME_LENGTH + 1)

            if line == _DESCRIBE:
                description = "".join(f"{each}\n" for each in self._describe())
                library.sendall(os.fsencode(description))
            else:
                _connect(library, self._targets.get(line.strip()), self._traffic)

    def _describe(self) -> Iterator[str]:
        """Read the file anew, and yield the lines that describe it."""
        log = default_log(self._component)
        try:
            if flaw := self._component.flaw():
                raise HsmError(ReturnCode.FUNCTION_FAILED, flaw)
            configuration = Configuration(self._component, self._file)
            log = configuration.log()
            lines = [self._slot(configuration, target) for target in configuration.targets()]
        except HsmError as error:
            lines = [f"error\t{printable(error.message)}"]

        advice = ""
        if log.file:
            advice = self._component.advice("log", log.file)
        yield f"log\t{log.interval}\t{printable(log.file or '')}\t{printable(advice)}"
        yield f"version\t{self._component.tree.sdk_version()}"
        yield from lines

    def _slot(self, configuration: Configuration, target: Target) -> str:
        name = hashlib.sha256(ascii(target).encode()).hexdigest()[:_NAME_LENGTH]
        self._targets[name.encode()] = target

        cluster = next(each for each in configuration.clusters() if each.get("cluster_id") == target.identifier)
        options = SlotOptions.of(configuration, cluster)
        further = [*options.configuration, f"component={self._component.name}", *target.switches]
        return f"slot\t{name}\t{','.join(options.behavior)}\t{','.join(further)}"


def _connect(library: socket.socket, target: Target | None, traffic: _Traffic) -> None:
    """Carry a connection to a cluster. If there is none, refuse the library's ``hello`` with the reason."""
    hello = library.recv(_CHUNK_BYTES)
    try:
        if target is None:
            raise HsmError(ReturnCode.DEVICE_REMOVED, "The configuration has changed: start the program again.")
        server, _ = target.dial()
        with server:
            answer = _first_answer(server, hello, target)
            library.sendall(answer)
            server.settimeout(None)
            _copy(library, server, traffic)
    except HsmError as error:
        with suppress(MalformedFrame):  # the program has gone
            number, _, _ = decode_request(hello[LENGTH_BYTES:])
            library.sendall(encode_refusal(number, error.code, error.message))


def _first_answer(server: socket.socket, hello: bytes, target: Target) -> bytes:
    """Send the first request and return the start of its answer.

    Raises:
        HsmError: ``DEVICE_REMOVED`` if the server is silent, or refuses the client.
    """
    try:
        server.sendall(hello)
        answer = server.recv(_CHUNK_BYTES)
    except TimeoutError:
        raise target.silence() from None
    except OSError:
        answer = b""

    if not answer:
        raise target.rejection()
    return answer


def _copy(library: socket.socket, server: socket.socket, traffic: _Traffic) -> None:
    """Copy bytes in both directions until one side ends."""
    routes = {library.fileno(): (library.recv, server.sendall), server.fileno(): (server.recv, library.sendall)}
    waiting = select.poll()
    for descriptor in routes:
        waiting.register(descriptor, select.POLLIN)

    while True:
        for descriptor, _ in traffic.wait(waiting):
            receive, send = routes[descriptor]
            data = receive(_CHUNK_BYTES)
            if not data:
                return
            send(data)


def _detach() -> socket.socket:
    """Leave the library's program, which must not find an unknown child; return the control socket."""
    if os.fork():
        os._exit(os.EX_OK)
    os.setsid()

    control = socket.socket(fileno=os.dup(sys.stdin.fileno()))
    # The program's other descriptors, such as a server's listening sockets, must end with the program.
    os.closerange(sys.stderr.fileno() + 1, control.fileno())
    os.closerange(control.fileno() + 1, os.sysconf("SC_OPEN_MAX"))

    null = os.open(os.devnull, os.O_RDWR)
    for stream in (sys.stdin, sys.stdout, sys.stderr):
        os.dup2(null, stream.fileno())
    os.chdir("/")
    return control


def main(tree: str, component: str, file: str = "") -> None:
    """Run the relay of a component; ``file`` is an absolute path that replaces its configuration file."""
    forget_secrets()  # the passwords of programs pass through its memory

    config = Path(file) if file else None
    relay = Relay(Component(Tree(Path(tree).resolve()), component), config)
    control = _detach()
    relay.run(control)


if __name__ == "__main__":
    main(*sys.argv[1:])
