"""Daemons of clusters: where AWS's interfaces say that an HSM is, one answers."""

from __future__ import annotations

import logging
import os
import subprocess
import sys
import time
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from bridge.engine.strictness import Strictness
from bridge.server.home_lock import is_served, stop_if_on_demand, wait_until_answering
from bridge.server.listeners import Address
from bridge.store.errors import translate_errors
from bridge.store.home import home_strictness, set_strictness

_log = logging.getLogger(__name__)

_AGAIN = 10.0
"""Seconds until a start that failed is tried again."""

_LOOK_SECONDS = 0.02

_IDLE = 24 * 60 * 60
"""Seconds without a client after which a daemon ends whose server was killed."""


class Daemons:
    """Starts a daemon for each cluster that has none, and ends those that no user started."""

    def __init__(self, *, foreground: bool = False, as_aws: Strictness = Strictness.OFF) -> None:
        """Begin with no daemons; with ``foreground``, they log to this process's standard error."""
        self._foreground, self._as_aws = foreground, as_aws
        self._children: list[subprocess.Popen[bytes]] = []
        self._homes: Mapping[Path, Address | None] = {}
        self._failed: dict[Path, float] = {}

    def follow(self, homes: Mapping[Path, Address | None]) -> None:
        """See that each of these homes is served: at an address, or for None at those of its HSMs."""
        self._homes = homes
        self.set_strictness(homes)
        for home, address in homes.items():
            if not is_served(home) and time.monotonic() - self._failed.get(home, -_AGAIN) >= _AGAIN:
                self._start(home, address)

    def set_strictness(self, homes: Iterable[Path]) -> None:
        """Make homes as strict as the server, for all their clients."""
        for home in homes:
            if home_strictness(home) is not self._as_aws:
                if self._as_aws is Strictness.OFF:
                    _log.warning("a cluster is no longer strict, since this server is not", extra={"home": str(home)})
                with translate_errors(home):
                    set_strictness(home, self._as_aws)

    def _start(self, home: Path, address: Address | None) -> None:
        command = [sys.executable, "-m", "bridge.cli", "serve", "--on-demand", "--idle-exit", str(_IDLE)]
        command += ["--listen", str(address)] if address else []
        environment = {**os.environ, "HSMBRIDGE_HOME": str(home)}
        if self._foreground:
            self._start_child(home, command, environment)
            return
        ran = subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, check=False)
        if ran.returncode:
            self._failed[home] = time.monotonic()
            _log.error("a cluster cannot be served", extra={"home": str(home), "reason": ran.stderr.decode().strip()})

    def _start_child(self, home: Path, command: Sequence[str], environment: Mapping[str, str]) -> None:
        # The service manager is told of this server alone, and so is a terminal's Ctrl-C.
        others = {name: value for name, value in environment.items() if name != "NOTIFY_SOCKET"}
        child = subprocess.Popen(
            [*command, "--foreground"],
            env=others,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            start_new_session=True,
        )
        self._children = [child, *(other for other in self._children if other.poll() is None)]
        while child.poll() is None and not wait_until_answering(home):
            time.sleep(_LOOK_SECONDS)
        if child.returncode:
            self._failed[home] = time.monotonic()
            _log.error("a cluster cannot be served", extra={"home": str(home)})

    def end(self) -> None:
        """End them."""
        for child in self._children:
            child.terminate()
        for child in self._children:
            child.wait()
        for home in self._homes:
            if is_served(home):
                stop_if_on_demand(home)
