"""``cluster create``, ``list``, ``add-hsm``, ``remove-hsm``, ``stop-hsm`` and ``start-hsm``."""

from __future__ import annotations

from contextlib import AbstractContextManager, closing, nullcontext
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from bridge.cli.cloudhsm_cli.command_classes import HomeCommand
from bridge.cli.session.explanation import warn_if_hsm_changes
from bridge.cli.session.findings import note_command
from bridge.cli.session.login import interactive_session, local_home, open_cluster
from bridge.cli.session.new_home import NEW_HOME, make_home, new_home_options
from bridge.cli.session.prompts import ask_passphrase
from bridge.cli.session.selection import DEFAULT_HSM, connection
from bridge.cli.terminal.help import environment
from bridge.cluster import Cluster, hsm_lifecycle
from bridge.cluster.fault_settings import describe_faults
from bridge.engine import HsmError, ReturnCode
from bridge.engine.state.membership import Membership
from bridge.store import default_home
from bridge.store.disk.layout import CLUSTERS, SERVICE
from bridge.store.home.summary import Device, count_contents
from bridge.system.path_checks import exists
from bridge.twin.summary import log_summary

if TYPE_CHECKING:
    from bridge.aws.cloudhsm.cli_hooks import CliHooks


def chosen_home() -> Path:
    """Return the command's home, and record the command there.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if options or variables name a daemon.
    """
    home = local_home()
    if home is None:
        why = "This command needs the cluster's home, not a daemon: run it where the home is, and give --home."
        raise HsmError(ReturnCode.ARGUMENTS_BAD, why)

    note_command(home)
    return home


def new_home() -> Path:
    """Return the folder for a new cluster.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if options or variables name a daemon.
    """
    if interactive_session() or connection() != DEFAULT_HSM:
        return chosen_home()
    return default_home()


def _aws_hooks(cluster: Cluster) -> AbstractContextManager[CliHooks | None]:
    """Return the hooks that update AWS's records, if the cluster was created through AWS's API."""
    home = cluster.home
    file = home.parent.parent / SERVICE / "state.db"
    if home.parent.name != CLUSTERS or not exists(file):
        return nullcontext()

    try:
        from bridge.aws.cloudhsm.cli_hooks import cli_hooks  # slow to load, and few clusters need it
    except ImportError:
        # The AWS server runs from another installation, which has its packages.
        return nullcontext()
    return cli_hooks(file, home, partial(ask_passphrase, home))


_hsm_argument = click.argument("hsm", metavar="HSM")


@click.command("create", cls=HomeCommand, epilog=environment(*NEW_HOME))
@new_home_options
def create(**options: Any) -> dict[str, object]:
    """Create a cluster. This is `hsmbridge init`, with output in JSON."""
    with warn_if_hsm_changes():
        created = make_home(new_home(), default_hsms=2, **options)
    log_summary(created.plan, created.user)

    with closing(Cluster(created.home, lambda: created.passphrase)) as cluster:
        result = {"home": str(created.home), "mode": created.plan.mode.value, **_list_hsms(cluster)}
    if created.login is not None:
        result["login-file"] = str(created.login)
    return result


@click.command("add-hsm", cls=HomeCommand)
@click.option("--address", default="", metavar="IP", help="Its address; by default the next free one.")
def add(address: str) -> dict[str, object]:
    """Add an HSM to the running cluster.

    It starts as a copy of a running HSM, with its users, policies and keys. In a cluster created through AWS's API, it
    gets a subnet address and a backup is made first, as with CreateHsm.

    To replace an HSM whose files are damaged, first delete its subfolder of hsms in the home. The first HSM has no
    subfolder: if its files are damaged, switch to a clone.
    """
    with open_cluster(chosen_home()) as cluster, _aws_hooks(cluster) as aws:
        if aws:
            with aws.add_hsm(address) as new:
                created = hsm_lifecycle.add(cluster, new.address, new.identifier)
        else:
            created = hsm_lifecycle.add(cluster, address)
        return _hsm_result(cluster, created)


@click.command("remove-hsm", cls=HomeCommand)
@_hsm_argument
def remove(hsm: str) -> dict[str, object]:
    """Remove an HSM permanently.

    HSM is its identifier or address from `hsmbridge cluster list`. You cannot remove an HSM that has the only copy of a
    key. In a cluster created through AWS's API this makes a backup, as DeleteHsm does.
    """
    with open_cluster(chosen_home()) as cluster, _aws_hooks(cluster) as aws:
        found = hsm_lifecycle.membership_of(hsm_lifecycle.find(cluster, hsm)).identifier
        aws_update = aws.remove_hsm(found) if aws else nullcontext()
        with aws_update:
            removed = hsm_lifecycle.remove(cluster, found)
    return {"message": f"HSM {removed.identifier} removed successfully"}


@click.command("stop-hsm", cls=HomeCommand)
@_hsm_argument
def stop(hsm: str) -> dict[str, object]:
    """Stop an HSM. Programs cannot reach it until `start-hsm`.

    HSM is its identifier or address from `hsmbridge cluster list`.
    """
    with open_cluster(chosen_home()) as cluster:
        stopped = hsm_lifecycle.stop(cluster, hsm)
        return _hsm_result(cluster, stopped)


@click.command("start-hsm", cls=HomeCommand)
@_hsm_argument
def start(hsm: str) -> dict[str, object]:
    """Start a stopped HSM again.

    It receives the keys that it missed. As with AWS, it does not receive missed users and policies. HSM is its
    identifier or address from `hsmbridge cluster list`.
    """
    with open_cluster(chosen_home()) as cluster:
        started = hsm_lifecycle.start(cluster, hsm)
        return _hsm_result(cluster, started)


@click.command("list", cls=HomeCommand)
def list_() -> dict[str, object]:
    """List the cluster's HSMs. Each has an address, serial number, power state, key and user count, and any faults."""
    with open_cluster(chosen_home()) as cluster:
        return _list_hsms(cluster)


def _list_hsms(cluster: Cluster) -> dict[str, object]:
    return {"hsms": [_hsm_json(member) for member in hsm_lifecycle.members(cluster)]}


def _hsm_result(cluster: Cluster, membership: Membership) -> dict[str, object]:
    (member,) = (each for each in hsm_lifecycle.members(cluster) if each.membership.number == membership.number)
    return {"hsm": _hsm_json(member)}


def _hsm_json(member: Device) -> dict[str, object]:
    counts = count_contents(member.folder)
    fields: dict[str, object] = {
        "hsm-id": member.membership.identifier,
        "address": member.membership.address,
        "serial-number": member.serial.hex().upper(),
        "power": member.membership.power.value,
        "keys": counts.keys,
        "users": counts.users,
    }

    if faults := describe_faults(member.membership.faults):
        fields["faults"] = faults
    return fields


COMMANDS = create, list_, add, remove, stop, start
