"""Start the daemon of a home."""

from __future__ import annotations

import functools
import logging
import os
import resource
import socket
import ssl
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import BinaryIO

from bridge import __version__
from bridge.cluster import Cluster, Clusters, clusters_from_environment
from bridge.contract.requests import METHODS, Interface
from bridge.engine import HsmError, ReturnCode
from bridge.engine.strictness import Strictness, strictness_from_env
from bridge.privacy import forget_secrets
from bridge.server import metrics
from bridge.server.background import open_log, run_in_background
from bridge.server.connection import HELLO
from bridge.server.home_lock import AlreadyServed, HomeLock, is_served
from bridge.server.hsm_listeners import HsmListeners
from bridge.server.listeners import Address, activated, notify, tcp_listener, unix_listener
from bridge.server.logs import start_log
from bridge.server.server import Server
from bridge.server.supervisor import Supervisor
from bridge.server.timeouts import Timeouts
from bridge.server.tls import Anchors, cluster_context, server_context
from bridge.store import Passphrase, passphrase_from_environment, require_home
from bridge.store.certificate_files import IDENTITY
from bridge.store.errors import translate_errors
from bridge.store.home import CERTIFICATES
from bridge.store.sqlite import DATABASE, is_read_only

_log = logging.getLogger(__name__)

_DESCRIPTORS = 4096
_CLOSE_SECONDS, _LOOK_SECONDS = 2.0, 0.05


@dataclass(frozen=True)
class Service:
    """The options of a daemon, which serves TLS at the addresses of ``listen``.

    It ends after ``idle_seconds`` without a connection, unless that is None. It runs ``on_demand`` if a program asked
    for it, and no user. Connections may choose one of the ``interfaces`` by its name, instead of the usual one.
    """

    listen: Sequence[Address] = ()
    idle_seconds: float | None = None
    on_demand: bool = False
    timeouts: Timeouts = field(default_factory=Timeouts)
    interfaces: Mapping[str, Interface] = field(default_factory=dict)


def serve(home: Path, service: Service, passphrase: Passphrase) -> None:
    """Serve a home in this process until told to stop; log to standard error.

    Raises AlreadyServed if another daemon does, ``ARGUMENTS_BAD`` if an address cannot be listened on,
    ``TOKEN_NOT_PRESENT`` if certificates are missing, and as :func:`bridge.store.open_home`.
    """
    start_log()
    with translate_errors(home):
        _require_writable(home)
        daemon = _Daemon(home.resolve(), service, passphrase)
    daemon.run(lambda: None)


def serve_in_background(home: Path, service: Service, passphrase: Passphrase) -> None:
    """Start a daemon that outlives this process, and return when it serves; raises as :func:`serve`."""
    with translate_errors(home):
        _require_writable(home)
        # If the log cannot be written, say so while somebody can read it.
        os.close(open_log(home))
        daemon = _Daemon(home.resolve(), service, passphrase)
    run_in_background(home, daemon.run)


def _require_writable(home: Path) -> None:
    require_home(home)
    if is_read_only(home / DATABASE):
        raise HsmError(
            ReturnCode.TOKEN_WRITE_PROTECTED,
            f"The home {home} is read-only, and a daemon writes into its home: run programs with `hsmbridge java`, or "
            "serve a copy that can be written.",
        )


def _opened(home: Path, passphrase: Passphrase) -> Cluster:
    """Open a home, also if a daemon of an older version, which keeps it from being opened, has ended just now."""
    end = time.monotonic() + _CLOSE_SECONDS
    while True:
        try:
            return Cluster(home, passphrase)
        except HsmError as error:
            if error.code is ReturnCode.FUNCTION_FAILED and is_served(home):
                raise AlreadyServed(home) from None
            if error.code is not ReturnCode.FUNCTION_FAILED or time.monotonic() > end:
                raise
        time.sleep(_LOOK_SECONDS)


class _Daemon:
    """A daemon that holds its home's lock and listens, and does not run yet."""

    def __init__(self, home: Path, service: Service, passphrase: Passphrase) -> None:
        # A program's variable is for the program, and not for all who use the daemon that it happened to start.
        as_aws = Strictness.OFF if service.on_demand else strictness_from_env()
        # Ask once, now: later, when a worker opens the home of another cluster, nobody is there to answer.
        known = functools.cache(passphrase)
        cluster = _opened(home, known)
        self._lock = HomeLock(home)
        try:
            clusters = Clusters(cluster, clusters_from_environment(), _later(known))
            listeners = [*activated(), *map(tcp_listener, service.listen)]
            # This home's certificates decide about clients, whichever cluster they ask for.
            tls = _tls(home, lambda: cluster.settings.trust_anchors, needed=bool(_addresses(listeners)))
            # A socket that systemd made stays: connecting to it starts the daemon again.
            owns_socket = len(_addresses(listeners)) == len(listeners)
            if owns_socket:
                listeners.append(unix_listener(home))
            # AWS's interfaces start it at an address of its own where other machines reach it. They would reach another
            # cluster at the port that all HSMs have.
            hsms = HsmListeners(home, listeners, elsewhere=service.on_demand and bool(service.listen))
        except BaseException:
            self._lock.release()
            raise
        path = next(one.getsockname() for one in listeners if one.family == socket.AF_UNIX)
        self._listening = os.stat(path) if owns_socket else None
        self._facts: dict[str, object] = {
            "version": __version__,
            "socket": path,
            "started": datetime.now(UTC).isoformat(timespec="seconds").replace("+00:00", "Z"),
            "on-demand": service.on_demand,
            **({} if as_aws is Strictness.OFF else {"daemon-as-aws": as_aws.value}),
        }
        forget_secrets()
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, _DESCRIPTORS) if most > 0 else _DESCRIPTORS, most))
        others = [name for interface in service.interfaces.values() for name in interface.methods]
        self._server = functools.partial(
            Server,
            clusters=clusters,
            listeners=listeners,
            hsms=hsms,
            tls=tls,
            counters=metrics.Counters(home / metrics.FILE, [*dict.fromkeys([*METHODS, HELLO, *others])]),
            home=home,
            timeouts=service.timeouts,
            interfaces=service.interfaces,
            idle_seconds=service.idle_seconds,
            as_aws=as_aws,
        )
        self._home, self._listeners = home, listeners

    def run(self, ready: Callable[[], None], pipe: BinaryIO | None = None) -> None:
        """Serve until told to stop, and clean up; the arguments are those that :func:`run_in_background` gives."""
        self._lock.write_pid()
        self._facts["pid"] = os.getpid()

        def started() -> None:
            _log.info("serving", extra={"home": str(self._home), "listen": _addresses(self._listeners)})
            notify("READY=1")
            ready()

        def serve(pulse: socket.socket, restarts: int) -> None:
            # A new daemon can take the lock as soon as the first process has ended.
            self._lock.release()
            if pipe is not None:
                pipe.close()
            self._server(record=lambda: self._record(restarts)).run(pulse)

        try:
            Supervisor(self._listeners, serve, self._lock.has_home).run(started)
            _log.info("stopped")
        finally:
            notify("STOPPING=1")
            # Last: whoever waits for the end may remove the folder then.
            self._lock.clean_up(self._listening)

    def _record(self, restarts: int) -> None:
        """Write down what the daemon is; the serving process does so."""
        listen = _addresses(self._listeners)
        try:
            self._lock.write_record({**self._facts, "listen": listen, "workers": [os.getpid()], "restarts": restarts})
        except OSError as error:
            # The daemon goes on; `hsmbridge status` shows what was before.
            _log.error("the daemon's record cannot be written", extra={"reason": error.strerror})


def _addresses(listeners: Sequence[socket.socket]) -> Sequence[str]:
    """Return where TLS is served."""
    return [str(Address(*each.getsockname()[:2])) for each in listeners if each.family != socket.AF_UNIX]


def _tls(home: Path, anchors: Anchors, *, needed: bool) -> ssl.SSLContext | None:
    """Return the context for clients over TCP; raises as :func:`server_context`."""
    if (home / IDENTITY).is_dir():
        return cluster_context(home / IDENTITY, anchors)
    return server_context(home / CERTIFICATES, anchors) if needed else None


def _later(known: functools._lru_cache_wrapper[str | None]) -> Passphrase:
    """Return the passphrase of the environment, or what was asked for; it needs neither that nor a terminal."""
    given = passphrase_from_environment()
    if given is None and known.cache_info().currsize:
        given = known()
    return lambda: given
