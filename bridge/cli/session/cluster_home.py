"""Find the home of the cluster that a command names, and warn if the command gets another one."""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path

import click

from bridge.cli.session.cluster_addresses import aws_records
from bridge.cli.session.known_clusters import known_clusters
from bridge.cluster.cluster_lookup import clusters_from_environment, home_of
from bridge.cluster.identifiers import cluster_identifier
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine import HsmError, ReturnCode
from bridge.locate.config_file import ConfigFile
from bridge.locate.default_hsm import config_path, default_home, default_hsm, local_clusters
from bridge.quoting import for_shell, printable
from bridge.store.disk.layout import SERVICE, option_for_home


def find_home(identifier: str | None) -> Path:
    """Return the home of a cluster, or for None of the default HSM. The default home need not hold an HSM.

    Where the default home is the only one, an unknown identifier selects it too.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` for a cluster of the local AWS API that has no HSM; and as
            :func:`bridge.cluster.cluster_lookup.home_of`.
    """
    if identifier is None:
        _wait_for_first_cluster()
        warn_of_lost_cluster()
        return home_of(None)

    try:
        home = home_of(identifier)
    except HsmError as error:
        if error.code is ReturnCode.TOKEN_NOT_PRESENT:
            _refuse_empty_cluster(identifier)
        raise

    is_fallback = home == default_home() and identifier not in (clusters_from_environment() or ())
    if not is_fallback:
        return home

    own = cluster_identifier(home)
    if own != identifier:
        _refuse_empty_cluster(identifier)
        if own is not None and not _is_configured(identifier):
            _warn_once(f"There is no cluster {identifier!r}: this is {own}, the only one in {home}.")
    return home


def _wait_for_first_cluster() -> None:
    """Wait while ``hsmbridge aws --ready`` creates the first cluster, as in a container that has just started."""
    folder = default_home() / SERVICE
    if os.access(folder, os.R_OK):
        with InterProcessLock(folder):
            pass


def warn_of_lost_cluster() -> None:
    """Warn if the configured cluster has lost its HSMs, so that commands use another HSM."""
    with suppress(HsmError):
        first = ConfigFile(config_path()).first_identifier()
        if not first or first in local_clusters() or first == cluster_identifier(default_home()):
            return

        if command := _create_hsm_command(first):
            hsm = default_hsm()
            used = f"the HSM in {hsm.home}" if hsm.exists else "none"
            _warn_once(
                f"The cluster {first}, which {config_path()} names first, has no HSM. "
                f"Commands use {used}. To let programs do so too, run "
                f"`hsmbridge configure remove-cluster{option_for_home(default_home())} --cluster-id "
                f"{for_shell(first)}`; for a new HSM of the cluster, {command}."
            )


def _refuse_empty_cluster(identifier: str) -> None:
    if command := _create_hsm_command(identifier):
        message = f"The cluster {identifier} has no HSM yet: create one with {command}."
        raise HsmError(ReturnCode.TOKEN_NOT_PRESENT, message)


def _is_configured(identifier: str) -> bool:
    with suppress(HsmError):
        return ConfigFile(config_path()).find(identifier) is not None
    return False


def _create_hsm_command(identifier: str) -> str | None:
    """Return None unless the cluster exists in the local AWS API."""
    cluster = aws_records("cluster").get(identifier)
    if cluster is None or cluster.get("State") in ("DELETE_IN_PROGRESS", "DELETED"):
        return None

    zone = next(iter(cluster.get("SubnetMapping", ())), "ZONE")
    regions = {known.identifier: known.region for known in known_clusters(default_home())}
    region = regions.get(identifier) or "REGION"
    place = f"--region {for_shell(region)} --availability-zone {for_shell(zone)}"
    return f"`aws cloudhsmv2 create-hsm --cluster-id {for_shell(identifier)} {place}`"


def _warn_once(text: str) -> None:
    if context := click.get_current_context(silent=True):
        shown = context.meta.setdefault(__name__, set())
        if text in shown:
            return
        shown.add(text)

    click.echo(f"hsmbridge: {printable(text)}", err=True)
