"""How the programs of a daemon's owner reach it: at a Unix domain socket, or else at a local port.

Every user of the machine can connect to a port, and can listen on that of a dead daemon. So a private file beside the
socket holds the port and two secrets, and each side shows its secret before anything else.
"""

from __future__ import annotations

import errno
import os
import secrets
import socket
import struct
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.rules import RULES
from bridge.store.disk.private_files import replace_file
from bridge.system import sockets, users
from bridge.system.closing import close_on_error
from bridge.system.files import open_file, remove_open_file
from bridge.system.path_checks import exists

_HOST = "127.0.0.1"
_SUFFIX = Path(RULES["file.port"]).suffix
_SECRET_BYTES = 32
_PORT_FILE = struct.Struct(f">H{_SECRET_BYTES}s{_SECRET_BYTES}s")
_PORTABLE_PATH_BYTES = 102  # Java's limit for a socket on a Mac
_NOT_THE_DAEMON = "the program on its port is not the daemon"


class WrongSecret(ConnectionError):
    """The other side of a local port has not shown its secret."""


@dataclass(frozen=True)
class LocalPort:
    """The content of a port file."""

    number: int
    client_secret: bytes = field(repr=False)
    daemon_secret: bytes = field(repr=False)

    def admit(self, accepted: socket.socket, received: bytearray) -> None:
        """Read a client's secret into ``received``, and answer it. After a time-out, call this again to continue.

        Raises:
            WrongSecret: if the client sends another one.
            OSError: if the connection ends before, or the socket's time is up.
        """
        _receive_secret(accepted, received)
        if not secrets.compare_digest(received, self.client_secret):
            raise WrongSecret(errno.EACCES, "it did not send the secret of the local port")

        sockets.send_without_delay(accepted)
        accepted.sendall(self.daemon_secret)

    def connect(self, timeout: float) -> socket.socket:
        """Connect to the daemon, and make sure that it is the daemon.

        Raises:
            WrongSecret: if another program has the port.
            OSError: if nothing answers there.
        """
        with close_on_error(sockets.connect_to_port(_HOST, self.number, timeout)) as connection:
            connection.sendall(self.client_secret)
            answer = bytearray()
            _receive_secret(connection, answer)
            if not secrets.compare_digest(answer, self.daemon_secret):
                raise WrongSecret(errno.ECONNREFUSED, _NOT_THE_DAEMON)
            return connection


def _receive_secret(connection: socket.socket, received: bytearray) -> None:
    while len(received) < _SECRET_BYTES:
        piece = connection.recv(_SECRET_BYTES - len(received))
        if not piece:
            raise ConnectionResetError(errno.ECONNRESET, "the connection was ended")
        received += piece


def port_file_of(path: Path) -> Path:
    """Return the port file that stands in for the socket at a path."""
    return path.parent / f"{path.stem}{_SUFFIX}"


class LocalListeners:
    """The listeners for a socket's path: that socket if it can be made, and a port unless all clients can use it.

    Attributes:
        unix: None if there is no socket.
        tcp: None if there is no port; so is ``port``.
        files: the socket and the port file, each with what tells it from a later one.
    """

    def __init__(self, path: Path) -> None:
        """Listen, in the place of any earlier socket and port file.

        Raises:
            OSError: if the folder cannot be written.
        """
        self.unix: socket.socket | None = None
        self.tcp: socket.socket | None = None
        self.port: LocalPort | None = None
        self.files: dict[Path, os.stat_result] = {}

        path.unlink(missing_ok=True)
        remove_open_file(port_file_of(path))

        with ExitStack() as undo:
            try:
                self.unix = undo.enter_context(sockets.listen_at_path(path))
                self.files[path] = path.stat()
            except OSError:  # the system or the file system has no sockets, or the path is too long
                path.unlink(missing_ok=True)

            if self.unix is None or len(os.fsencode(path)) > _PORTABLE_PATH_BYTES:
                self._open_port(port_file_of(path), undo)
            undo.pop_all()

    def _open_port(self, file: Path, undo: ExitStack) -> None:
        try:
            self.tcp = undo.enter_context(sockets.listen_at_port(_HOST, 0))
        except OSError:
            if self.unix is None:
                raise
            return  # a sandbox without a network still has the socket

        _, number = self.tcp.getsockname()
        port = LocalPort(number, secrets.token_bytes(_SECRET_BYTES), secrets.token_bytes(_SECRET_BYTES))
        replace_file(file, _PORT_FILE.pack(port.number, port.client_secret, port.daemon_secret))
        self.port = port
        self.files[file] = file.stat()

    @property
    def sockets(self) -> list[socket.socket]:
        """The one or two listeners."""
        return [listener for listener in (self.unix, self.tcp) if listener is not None]


def connect_locally(path: Path, timeout: float) -> socket.socket:
    """Connect to the socket at a path, or else to the port that stands in for it.

    Raises:
        HsmError: as :func:`read_port_file`.
        OSError: if no daemon answers.
    """
    if exists(path):
        if sockets.can_reach(path):
            return sockets.connect_to_path(path, timeout)
        resolved = path.resolve()
        if sockets.can_reach(resolved):
            return sockets.connect_to_path(resolved, timeout)
    return read_port_file(port_file_of(path)).connect(timeout)


def read_port_file(file: Path) -> LocalPort:
    """Read a port file.

    Raises:
        HsmError: ``DEVICE_REMOVED`` if it is another user's, or not private, or no port file.
        OSError: if it is missing, or cannot be read.
    """
    if not users.is_own(file):
        raise HsmError(
            ReturnCode.DEVICE_REMOVED,
            f"{file} belongs to the user {users.owner_name(file)}, and this program runs as {users.user_name()}, "
            "so no password is sent there: use a home of your own, or a daemon that listens for TLS.",
        )

    remedy = "`hsmbridge serve --stop` ends its daemon, and the next one writes a new file"
    if access := users.access_of_others(file):
        raise HsmError(ReturnCode.DEVICE_REMOVED, f"{file} has {access}, which is too open for a secret: {remedy}.")

    with open(open_file(file, os.O_RDONLY), "rb") as stream, suppress(struct.error):
        return LocalPort(*_PORT_FILE.unpack(stream.read(_PORT_FILE.size + 1)))
    raise HsmError(ReturnCode.DEVICE_REMOVED, f"{file} is not what a daemon writes: {remedy}.")
