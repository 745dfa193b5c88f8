"""Wait for the daemons that the server runs for its clusters, and stop those that it has left behind."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from pathlib import Path

import click

from bridge.contract.release import PROTOCOL, mismatch_of_daemon, release_in_record
from bridge.engine import HsmError
from bridge.quoting import printable
from bridge.server.control import running_record, stop_if_on_demand
from bridge.server.home_lock import LOG, is_served
from bridge.server.hsm_listeners import hsm_addresses
from bridge.store.disk.layout import SERVICE, initialized_homes
from bridge.system.path_checks import exists

_START_SECONDS = 10.0  # the server starts the daemons one after the other
_LISTEN_SECONDS = 2.0  # a daemon looks for new HSMs every second
_POLL_SECONDS = 0.02


def wait_for_hsms(home: Path) -> None:
    """Wait until the running HSMs of a home's initialized clusters listen; warn of each that takes too long.

    Also warn of a daemon of another release. It stays, because its programs would lose their session keys.
    """
    clusters = initialized_homes(home)
    without_daemon = _wait_for_all(clusters, _has_daemon, _START_SECONDS)
    for cluster in without_daemon:
        _warn(f"The HSMs of {cluster.name} do not answer", home / SERVICE / LOG)

    served = [cluster for cluster in clusters if cluster not in without_daemon]
    for cluster in _wait_for_all(served, _listens_for_all_hsms, _LISTEN_SECONDS):
        _warn(f"An HSM of {cluster.name} does not answer at its address", cluster / LOG)

    for cluster in served:
        _warn_of_other_release(cluster)


def _wait_for_all(clusters: Sequence[Path], is_ready: Callable[[Path], bool], seconds: float) -> Sequence[Path]:
    """Return the clusters that are left when none has become ready for so many seconds."""
    end = time.monotonic() + seconds
    while True:
        left = [cluster for cluster in clusters if exists(cluster) and not _holds(is_ready, cluster)]
        if len(left) < len(clusters):
            end = time.monotonic() + seconds
        if not left or time.monotonic() >= end:
            return left

        clusters = left
        time.sleep(_POLL_SECONDS)


def _holds(is_ready: Callable[[Path], bool], cluster: Path) -> bool:
    try:
        return is_ready(cluster)
    except HsmError, OSError:
        return False  # a damaged cluster gets a warning, and must not fail the command


def _has_daemon(cluster: Path) -> bool:
    return bool(running_record(cluster))


def _listens_for_all_hsms(cluster: Path) -> bool:
    record = running_record(cluster)
    listening = set(record.get("listen", ()))
    wanted = {str(address) for address in hsm_addresses(cluster)}

    # With --hsm-ports, one other address stands for all HSMs.
    has_own_port = bool(record.get("on-demand") and listening - wanted)
    return has_own_port or wanted <= listening


def _warn(problem: str, log: Path) -> None:
    click.echo(f"hsmbridge: {printable(problem)}. For the reason, see {printable(log)}.", err=True)


def _warn_of_other_release(cluster: Path) -> None:
    record = running_record(cluster)
    if record and record.get("protocol") != PROTOCOL:
        mismatch = mismatch_of_daemon(cluster, release_in_record(record))
        click.echo(f"hsmbridge: {printable(mismatch.message)}", err=True)


def stop_daemons(home: Path) -> None:
    """Stop the daemons of a home's initialized clusters, except those that a user has started.

    Raises:
        HsmError: as :func:`stop_if_on_demand`.
    """
    for cluster in initialized_homes(home):
        if is_served(cluster):
            stop_if_on_demand(cluster)
