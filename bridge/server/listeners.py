"""Listening sockets of a daemon: Unix, TCP, and those from systemd."""

from __future__ import annotations

import logging
import os
import socket
import stat
from pathlib import Path
from typing import NamedTuple

from bridge.engine import HsmError, ReturnCode
from bridge.locate.rules import RULES

_log = logging.getLogger(__name__)

SOCKET = RULES["file.socket"]  # in the home
_MAX_PATH_BYTES = 106  # Java's limit for a Unix domain socket; the system's is 108
_BACKLOG = 512
_FIRST_SYSTEMD_FD = 3


class Address(NamedTuple):
    """An address at which TLS is served."""

    host: str
    port: int

    def __str__(self) -> str:
        """Return ``HOST:PORT``, with IPv6 in brackets."""
        if ":" in self.host:
            return f"[{self.host}]:{self.port}"
        return f"{self.host}:{self.port}"


def parse_address(text: str) -> Address:
    """Parse ``HOST:PORT``, ``[IPv6]:PORT``, or ``PORT`` for 127.0.0.1.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the text does not end with a port.
    """
    host, _, port = text.rpartition(":")
    if not (port.isascii() and port.isdigit() and int(port) < 65536):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{text!r} is not an address: use HOST:PORT, or PORT for 127.0.0.1.")
    return Address(host.removeprefix("[").removesuffix("]") or "127.0.0.1", int(port))


def unix_listener(home: Path) -> socket.socket:
    """Listen on the socket of a home that the caller has locked.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if its path is too long.
        OSError: if it cannot be created.
    """
    path = home / SOCKET
    length = len(os.fsencode(path))
    if length > _MAX_PATH_BYTES:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"The path of the socket, {path}, has {length} bytes; Java accepts {_MAX_PATH_BYTES}. "
            "Choose a home with a shorter path with HSMBRIDGE_HOME, or make a symbolic link to it and name that.",
        )

    path.unlink(missing_ok=True)
    before = os.umask(0o177)  # a chmod afterwards would be too late
    try:
        return _listen(socket.socket(socket.AF_UNIX), str(path))
    finally:
        os.umask(before)


def tcp_listener(address: Address) -> socket.socket:
    """Listen on a port.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the address does not exist or is in use.
    """
    try:
        family, kind, protocol, _, target = socket.getaddrinfo(*address, type=socket.SOCK_STREAM)[0]
        listener = socket.socket(family, kind, protocol)
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        return _listen(listener, target)
    except OSError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"Cannot listen on {address}: {error.strerror}.") from None


def _listen(listener: socket.socket, target: str | tuple[object, ...]) -> socket.socket:
    try:
        listener.bind(target)
        listener.listen(_BACKLOG)
    except BaseException:
        listener.close()
        raise
    return listener


def systemd_listeners() -> list[socket.socket]:
    """Return the sockets that systemd passed (sd_listen_fds(3)), and unset its variables.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if one is not a listening stream socket, or has an abstract address.
    """
    if os.environ.get("LISTEN_PID") != str(os.getpid()):
        return []

    count = int(os.environ.get("LISTEN_FDS", "0"))
    for variable in ("LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES"):
        os.environ.pop(variable, None)
    return [_systemd_listener(descriptor) for descriptor in range(_FIRST_SYSTEMD_FD, _FIRST_SYSTEMD_FD + count)]


def _systemd_listener(descriptor: int) -> socket.socket:
    if not stat.S_ISSOCK(os.fstat(descriptor).st_mode):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"Descriptor {descriptor}, passed by systemd, is not a socket.")

    listener = socket.socket(fileno=descriptor)
    listener.set_inheritable(False)
    if listener.type != socket.SOCK_STREAM or not listener.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD, f"Descriptor {descriptor}, passed by systemd, is not a listening stream socket."
        )
    if listener.family == socket.AF_UNIX and not isinstance(listener.getsockname(), str):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"Descriptor {descriptor}, passed by systemd, has an abstract address, which has no owner: "
            "name a file in ListenStream=.",
        )
    return listener


def notify_systemd(state: str) -> None:
    """Send a state such as ``READY=1`` to systemd, if it started the daemon (sd_notify(3))."""
    path = os.environ.get("NOTIFY_SOCKET")
    if not path:
        return

    address = path
    if path.startswith("@"):  # it stands for the zero byte of an abstract address
        address = "\0" + path[1:]

    try:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as messenger:
            messenger.connect(address)
            messenger.send(state.encode())
    except OSError as error:
        _log.warning("systemd cannot be notified", extra={"socket": path, "reason": error.strerror})
