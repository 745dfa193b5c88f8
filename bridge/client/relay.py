"""The relay of a tree's C libraries: it reads their configuration, and speaks TLS for them.

The libraries link no TLS: a second OpenSSL would clash with that of their program, and the engine runs inside the
first. A library starts one relay, with a socket as its standard input. For each request it sends a new socket over that
one, so the relay needs no file, and serves forked workers also after they have changed their user. It ends when the
last process has closed its end. ``bridge/pkcs11/native/tree/relay.c`` is the other side.

A request begins with a line, and the relay first sends the byte ``?`` back as a receipt.

``describe`` is answered with lines of fields, separated by tabs: ``release`` with the protocol's number, ``log``,
``version``, and then ``slot`` for each cluster or else ``error``. A slot's name begins a connection to its cluster.
"""

from __future__ import annotations

import os
import socket
import sys
import threading
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from bridge.client.carrier import Carrier
from bridge.client.configuration import Configuration, default_log
from bridge.client.target import Target
from bridge.client.tree import Component, Tree
from bridge.contract.release import PROTOCOL, RELEASE
from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.operating_system import system_name
from bridge.locate.slot_options import SlotOptions
from bridge.quoting import printable
from bridge.system.process_privacy import close_descriptors, forget_secrets

_DESCRIBE = b"describe\n"
_RECEIPT = b"?"
_NAME_LENGTH = 24


class Relay:
    """Serves the requests of one library, each in a thread."""

    def __init__(self, component: Component, file: Path | None) -> None:
        self._component = component
        self._file = file
        # A slot's name is a hash of its cluster. So a running program never moves to another cluster: neither if the
        # file changes, nor if a new relay takes the place of this one.
        self._targets: dict[bytes, Target] = {}
        self._carrier = Carrier()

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
            library.sendall(_RECEIPT)

            if line == _DESCRIBE:
                description = "".join(f"{each}\n" for each in self._describe())
                library.sendall(os.fsencode(description))
            else:
                self._carrier.carry(library, self._targets.get(line.strip()))

            # A child that the program has forked before the receipt has this end too.
            library.shutdown(socket.SHUT_RDWR)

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
        yield f"release\t{PROTOCOL}\t{RELEASE}"
        yield f"log\t{log.interval}\t{printable(log.file or '')}\t{printable(advice)}"
        yield f"version\t{self._component.tree.sdk_version()}"
        yield from lines

    def _slot(self, configuration: Configuration, target: Target) -> str:
        name = target.digest()[:_NAME_LENGTH]
        self._targets[name.encode()] = target

        cluster = next(each for each in configuration.clusters() if each.get("cluster_id") == target.identifier)
        options = SlotOptions.of(configuration, cluster)
        client = [f"component={self._component.name}", f"system={system_name()}"]
        further = [*options.configuration, *client, *target.switches]
        return f"slot\t{name}\t{','.join(options.behavior)}\t{','.join(further)}"


def _detach() -> socket.socket:
    """Leave the library's program, which must not find an unknown child; return the control socket."""
    if os.fork():
        os._exit(os.EX_OK)
    os.setsid()

    control = socket.socket(fileno=os.dup(sys.stdin.fileno()))
    # The program's other descriptors, such as a server's listening sockets, must end with the program.
    close_descriptors(but=[control.fileno()])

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
