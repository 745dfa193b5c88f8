"""Find the home of the cluster that a command names, and say so if another one is used; and its HSMs' addresses."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping, Sequence
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

import click

from bridge.cluster import clusters
from bridge.cluster.config_file import ConfigFile, chosen_path
from bridge.cluster.default_hsm import clusters_here, usual
from bridge.cluster.identifiers import cluster_identifier, devices
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine import HsmError, ReturnCode
from bridge.installation import command_to_add
from bridge.quoting import for_shell, printable
from bridge.server.listeners import Address
from bridge.store import default_home
from bridge.store.certificate_files import CUSTOMER_CA, IDENTITY
from bridge.store.home import CLUSTERS, SERVICE, option_for_home


def folder_of(identifier: str | None) -> Path:
    """Return the home of a cluster, for None of the HSM that commands use.

    Raises as :func:`bridge.cluster.clusters.home_of`; ``TOKEN_NOT_PRESENT`` too if AWS's interfaces have the cluster,
    but it has no HSM.
    """
    if identifier is None:
        _wait_for_first_cluster()
        tell_of_a_lost_cluster()
        return clusters.home_of(None)
    try:
        home = clusters.home_of(identifier)
    except HsmError as error:
        if error.code is ReturnCode.TOKEN_NOT_PRESENT:
            _require_hsm(identifier)
        raise
    if home == default_home() and identifier not in (clusters.clusters_from_environment() or ()):
        own = cluster_identifier(home)
        if own != identifier:
            _require_hsm(identifier)
        if own not in (None, identifier) and not _is_configured(identifier):
            _tell(f"There is no cluster {identifier!r}: this is {own}, the only one in {home}.")
    return home


def _wait_for_first_cluster() -> None:
    """Wait while ``hsmbridge aws --ready`` makes a cluster, as in a container that has just started."""
    if os.access(folder := default_home() / SERVICE, os.R_OK):
        with InterProcessLock(folder):
            pass


def _require_hsm(identifier: str) -> None:
    if remedy := _new_hsm(identifier):
        raise HsmError(
            ReturnCode.TOKEN_NOT_PRESENT, f"The cluster {identifier} has no HSM yet: create one with {remedy}."
        )


def tell_of_a_lost_cluster() -> None:
    """Say if the configuration file chooses a cluster that has lost its HSMs, so that commands use another."""
    with suppress(HsmError):
        file = ConfigFile.read(chosen_path())
        named = (file.find(None) or {}).get("cluster_id")
        if not named or named in clusters_here() or named == cluster_identifier(default_home()):
            return
        if remedy := _new_hsm(named):
            used = usual()
            _tell(
                f"The cluster {named}, which {file.path} names first, has no HSM. Commands use "
                f"{f'the HSM in {used.home}' if used.exists else 'none'}. To let programs do so too, run "
                f"`hsmbridge configure remove-cluster{option_for_home(default_home())} --cluster-id "
                f"{for_shell(named)}`; for a new HSM of the cluster, {remedy}."
            )


def _is_configured(identifier: str) -> bool:
    with suppress(HsmError):
        return ConfigFile.read(chosen_path()).find(identifier) is not None
    return False


def _new_hsm(identifier: str) -> str | None:
    """Return the command that gives an HSM to a cluster of AWS's interfaces; None if they have no such cluster."""
    cluster = records_here("cluster").get(identifier)
    if cluster is None or cluster.get("State") in ("DELETE_IN_PROGRESS", "DELETED"):
        return None
    zone = next(iter(cluster.get("SubnetMapping", ())), "ZONE")
    return f"`aws cloudhsmv2 create-hsm --cluster-id {for_shell(identifier)} --availability-zone {for_shell(zone)}`"


def _tell(text: str) -> None:
    """Write a line to standard error, once for each command."""
    context = click.get_current_context(silent=True)
    told = context.meta.setdefault(__name__, set()) if context else set()
    if text not in told:
        told.add(text)
        click.echo(f"hsmbridge: {printable(text)}", err=True)


_ENDPOINTS = ("AWS_ENDPOINT_URL_CLOUDHSM_V2", "AWS_ENDPOINT_URL")


def described(cluster: str, endpoint: str | None, region: str | None) -> Sequence[str]:
    """Ask for the addresses of a cluster's HSMs (DescribeClusters); none if nobody says whom to ask.

    Without an endpoint or a region, those of the environment count, as ``hsmbridge aws`` prints them and the programs
    that will use the cluster see them. Raises ``TOKEN_NOT_PRESENT`` if no cluster has that identifier or it has no HSM,
    and ``FUNCTION_FAILED`` if nobody answers, or refuses.
    """
    endpoint = endpoint or next((os.environ[name] for name in _ENDPOINTS if os.environ.get(name)), None)
    if endpoint is None:
        return ()
    try:
        import botocore.session
        from botocore.exceptions import BotoCoreError, ClientError
    except ImportError:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"To ask for a cluster's addresses takes botocore. Install it with `{command_to_add('aws')}`, or give the "
            "addresses with -a.",
        ) from None
    try:
        # AWS's SDK for Java knows this variable; botocore has one of its own, and asks the profile.
        region = region or os.environ.get("AWS_REGION") or None
        client = botocore.session.get_session().create_client("cloudhsmv2", region, endpoint_url=endpoint)
        answer = client.describe_clusters(Filters={"clusterIds": [cluster]})
    except (BotoCoreError, ClientError, ValueError) as error:
        raise HsmError(ReturnCode.FUNCTION_FAILED, f"{endpoint} does not describe {cluster}: {error}") from None
    # In the order of their addresses; several HSMs of a cluster share one that others reach.
    found = dict.fromkeys(hsm["EniIp"] for each in answer["Clusters"] for hsm in each["Hsms"] if hsm.get("EniIp"))
    if not found:
        raise HsmError(
            ReturnCode.TOKEN_NOT_PRESENT,
            f"{endpoint} knows no HSM of the cluster {cluster}: name its --region, or create an HSM.",
        )
    return _with_port(found, answer["ResponseMetadata"]["HTTPHeaders"].get("x-hsmbridge-ports"))


def _with_port(addresses: Iterable[str], port: object) -> Sequence[str]:
    """Return addresses with the port that their cluster has for other machines; without one, as they are."""
    return [str(Address(address, int(str(port)))) if port else address for address in addresses]


def addresses_here(cluster: str) -> Sequence[str]:
    """Return the addresses of a cluster's HSMs on this machine, without asking anybody; none if it is not here."""
    home = _home(cluster)
    port = records_here("cluster").get(cluster, {}).get("_port")
    return _with_port((hsm.membership.address for hsm in devices(home)), port) if home else ()


def records_here(kind: str) -> Mapping[str, Mapping[str, Any]]:
    """Return what AWS's interfaces on this machine know of each ``cluster`` or ``hsm``, by identifiers."""
    file = default_home() / SERVICE / "state.db"
    if file.exists():
        # Loaded only now: few commands need it.
        from bridge.aws.records import Records

        # In a home that is read-only nobody can look.
        with suppress(HsmError), closing(Records(file)) as records:
            return {name: found for _, name, found in records.scan(kind)}
    return {}


def on_this_machine(address: str) -> str:
    """Return the address that an HSM has here, which differs from one that its creator asked for."""
    hsms = records_here("hsm").values()
    return next((str(hsm["_address"]) for hsm in hsms if hsm.get("EniIp") == address), address)


def customer_ca(cluster: str) -> Path | None:
    """Return the file of the CA that a cluster on this machine was initialised with."""
    home = _home(cluster)
    file = home and home / IDENTITY / CUSTOMER_CA
    return file if file and file.exists() else None


def has_only_a_socket(cluster: str) -> bool:
    """Tell whether a cluster is on this machine, and nobody has initialised it with a CA by which clients know it."""
    return _home(cluster) is not None and customer_ca(cluster) is None


def _home(cluster: str) -> Path | None:
    home = default_home()
    folder = home / CLUSTERS / cluster
    return folder if os.path.exists(folder) else home if cluster_identifier(home) == cluster else None
