"""The daemon of a home: its options, and what it holds from its start to its end."""

from __future__ import annotations

import functools
import logging
import os
import socket
import ssl
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

from bridge import __version__
from bridge.cluster import Cluster, Clusters, clusters_from_environment
from bridge.contract.release import PROTOCOL
from bridge.contract.request_dispatch import METHODS, Interface
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.strict_mode import Strictness, strictness_from_env
from bridge.server import metrics
from bridge.server.accept_loop import Keeper, Server
from bridge.server.home_lock import HomeLock
from bridge.server.hsm_listeners import HsmListeners
from bridge.server.link import HELLO
from bridge.server.listeners import SOCKET, Address, tcp_listener
from bridge.server.local_access import LocalListeners, port_file_of
from bridge.server.timeouts import Timeouts
from bridge.server.tls import Anchors, cluster_context, server_context
from bridge.store import Passphrase, passphrase_from_environment, require_home
from bridge.store.disk.layout import CERTIFICATES, IDENTITY
from bridge.store.disk.sqlite import DATABASE, is_read_only
from bridge.store.disk.throwaway import is_abandoned
from bridge.system import real_time, sockets
from bridge.system.files import remove_open_file
from bridge.system.path_checks import is_dir
from bridge.system.resources import allow_open_files, switch_threads_every, use_one_heap

_log = logging.getLogger(__name__)

_OPEN_FILES = 4096
_SWITCH_SECONDS = 0.0002  # Python's thread switch interval; a signature may wait for five of them


@dataclass(frozen=True)
class Service:
    """The options of a daemon."""

    listen: Sequence[Address] = ()  # for TLS
    identity: str = IDENTITY  # the home's folder with the cluster's own certificate
    idle_seconds: float | None = None  # exit after this long without a connection
    on_demand: bool = False  # a program started it, not a user
    timeouts: Timeouts = field(default_factory=Timeouts)
    interfaces: Mapping[str, Interface] = field(default_factory=dict)  # that hello may choose instead of the default


@dataclass(frozen=True)
class KnownPassphrase:
    """A passphrase for all homes of a daemon, which needs neither a variable nor a terminal any more."""

    text: str | None = field(repr=False)

    def __call__(self) -> str | None:
        """Return it; None if there is none."""
        return self.text


class Daemon:
    """A daemon that holds its home's lock and listens. It changes nothing else in its process."""

    def __init__(
        self, home: Path, service: Service, passphrase: Passphrase, inherited: Sequence[socket.socket] = ()
    ) -> None:
        """Open a home, and listen.

        Args:
            inherited: listeners that are open already, such as those that systemd has passed.

        Raises:
            AlreadyServed: if the home has a daemon.
            HsmError: ``ARGUMENTS_BAD`` if an address cannot be listened on; ``TOKEN_NOT_PRESENT`` if certificates are
                missing; as :func:`require_writable` and :func:`bridge.store.open_home`.
            OSError: if a file of the home cannot be written.
        """
        require_writable(home)
        self.home = home.resolve()
        self._service = service

        # A program's HSMBRIDGE_AS_AWS must not apply to other clients of the daemon that it happened to start.
        self._as_aws = Strictness.OFF
        if not service.on_demand:
            self._as_aws = strictness_from_env()

        self.listeners = list(inherited)
        self._local: LocalListeners | None = None
        self._held = ExitStack()
        try:
            self._open(passphrase)
        except BaseException:
            self.close()
            raise

    def _open(self, passphrase: Passphrase) -> None:
        home = self.home
        service = self._service
        other_homes = clusters_from_environment()

        # It is released last: a caller that waits for the lock may then remove the folder.
        last = self._held.enter_context(ExitStack())
        cluster, passphrase = open_cluster(home, passphrase)
        self._clusters = Clusters(cluster, other_homes, passphrase)
        self._held.callback(self._clusters.close)
        self.lock = HomeLock(home)
        last.callback(self.release_home)
        if is_abandoned(home):
            raise HsmError(
                ReturnCode.TOKEN_NOT_PRESENT,
                f"The HSM in {home} was made for tests that have ended: run them again, or serve a copy of the folder.",
            )

        for address in service.listen:
            self.listeners.append(tcp_listener(address))
        # This home's certificates authenticate all clients, whichever cluster they ask for.
        needs_tls = bool(self.tls_addresses())
        self._tls = _tls_context(home, service.identity, lambda: cluster.settings.trust_anchors, needed=needs_tls)

        if any(map(sockets.is_unix, self.listeners)):
            # Keep a socket that systemd created: connecting to it restarts the daemon.
            remove_open_file(port_file_of(home / SOCKET))
        else:
            self._local = LocalListeners(home / SOCKET)
            self.listeners += self._local.sockets

        # AWS's API gives the daemon an address for other machines; the HSMs' port may lead to another cluster.
        self._hsms = HsmListeners(home, self.listeners, disabled=service.on_demand and needs_tls)
        self._facts = self._facts_at_start()
        self._counters = metrics.Counters(home / metrics.FILE, _method_names(service))
        self._held.callback(self._counters.close)

    def _facts_at_start(self) -> dict[str, object]:
        """Return the fields of the status file that are known before the daemon runs."""
        facts: dict[str, object] = {
            "version": __version__,
            "protocol": PROTOCOL,
            "started": real_time.now().isoformat(timespec="seconds").replace("+00:00", "Z"),
            "on-demand": self._service.on_demand,
        }
        if unix := next(filter(sockets.is_unix, self.listeners), None):
            facts["socket"] = unix.getsockname()
        if self._local and self._local.port:
            facts["port"] = self._local.port.number
        if self._as_aws is not Strictness.OFF:
            facts["daemon-as-aws"] = self._as_aws.value
        return facts

    def tls_addresses(self) -> list[str]:
        """Return the addresses at which it listens for TLS."""
        local = self._local.sockets if self._local else []
        for_tls = [each for each in self.listeners if each not in local and not sockets.is_unix(each)]
        return [str(Address(*each.getsockname()[:2])) for each in for_tls]

    def new_server(self, keeper: Keeper, pid: int, restarts: int = 0) -> Server:
        """Return the loop that serves it in this process, and write the status file.

        Args:
            pid: the process that holds the lock.
        """
        return Server(
            clusters=self._clusters,
            listeners=self.listeners,
            local=self._local,
            hsms=self._hsms,
            tls=self._tls,
            counters=self._counters,
            home=self.home,
            timeouts=self._service.timeouts,
            interfaces=self._service.interfaces,
            idle_seconds=self._service.idle_seconds,
            write_record=lambda: self._write_record(pid, restarts),
            as_aws=self._as_aws,
            keeper=keeper,
        )

    def _write_record(self, pid: int, restarts: int) -> None:
        running = {"pid": pid, "listen": self.tls_addresses(), "worker": os.getpid(), "restarts": restarts}
        try:
            self.lock.write_record(self._facts | running)
        except OSError as error:
            # Keep running; `hsmbridge status` shows the previous record.
            _log.error("the daemon's record cannot be written", extra={"reason": error.strerror})

    def release_home(self) -> None:
        """Remove the daemon's files, and release the lock. A process that is about to exit need close no more."""
        self.lock.clean_up(self._local.files if self._local else None)

    def close(self) -> None:
        """Close the listeners and the clusters, and release the home."""
        for listener in self.listeners:
            listener.close()
        self._held.close()


def tune_process() -> None:
    """Set up a process that does little else than serve: its limit of open files, its threads and its heap."""
    allow_open_files(_OPEN_FILES)
    switch_threads_every(_SWITCH_SECONDS)
    use_one_heap()


def require_writable(home: Path) -> None:
    """Check that a daemon can write into a home.

    Raises:
        HsmError: ``TOKEN_WRITE_PROTECTED`` if it is read-only; and as :func:`require_home`.
    """
    require_home(home)
    if is_read_only(home / DATABASE):
        raise HsmError(
            ReturnCode.TOKEN_WRITE_PROTECTED,
            f"The home {home} is read-only, and a daemon writes into its home: "
            "run programs with `hsmbridge java`, or serve a copy that can be written.",
        )


def open_cluster(home: Path, passphrase: Passphrase) -> tuple[Cluster, KnownPassphrase]:
    """Open a home. Also return the passphrase for further clusters."""
    if isinstance(passphrase, KnownPassphrase):
        return Cluster(home, passphrase), passphrase

    asked = functools.cache(passphrase)
    cluster = Cluster(home, asked)

    known = passphrase_from_environment()
    if known is None and asked.cache_info().currsize:
        known = asked()
    return cluster, KnownPassphrase(known)


def _method_names(service: Service) -> list[str]:
    """Return the names of the methods of all interfaces, each once."""
    names = [*METHODS, HELLO]
    for interface in service.interfaces.values():
        names.extend(interface.methods)
    return list(dict.fromkeys(names))


def _tls_context(home: Path, identity: str, anchors: Anchors, *, needed: bool) -> ssl.SSLContext | None:
    if is_dir(home / identity):
        return cluster_context(home / identity, anchors)
    if not needed:
        return None
    return server_context(home / CERTIFICATES, anchors)
