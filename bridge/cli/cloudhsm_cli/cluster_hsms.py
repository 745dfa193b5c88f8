"""``cluster create``, ``list`` and the like: the HSMs of a home on this machine, as their owner manages them."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import AbstractContextManager, closing, contextmanager, nullcontext
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from bridge.cli.additions import note_command
from bridge.cli.cloudhsm_cli.command_classes import Described
from bridge.cli.connection import DEFAULT_HSM, connection
from bridge.cli.help import environment
from bridge.cli.hsm_in_use import warn_if_hsm_changes
from bridge.cli.json_envelope import JsonCommand
from bridge.cli.new_home import NEW_HOME, make_home, new_home_options
from bridge.cli.prompts import ask_passphrase
from bridge.cli.sessions import home_here, kept
from bridge.cluster import Cluster, members
from bridge.cluster.faults import describe_faults
from bridge.engine import HsmError, ReturnCode
from bridge.engine.membership import Membership
from bridge.store import default_home
from bridge.store.contents import Device, count_contents
from bridge.store.home import CLUSTERS, SERVICE

if TYPE_CHECKING:
    from bridge.aws.cloudhsm.cli_hooks import CliHooks


class HomeCommand(Described, JsonCommand):
    """A command for the owner of a home on this machine; nobody logs in."""

    environment = environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE")
    where = ("home", "cluster_id", "as_aws", "aws_limits")


def chosen_home() -> Path:
    """Return the home that a command is for; raises ``ARGUMENTS_BAD`` if options or variables name a daemon."""
    home = home_here()
    if home is None:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            "This command needs the cluster's folder, and a daemon's address leads to none: run it on the machine "
            "that has the folder, and name that with --home.",
        )
    note_command(home)
    return home


def new_home() -> Path:
    """Return the folder in which a command makes a cluster; raises as :func:`chosen_home`."""
    return chosen_home() if kept() or connection() != DEFAULT_HSM else default_home()


@contextmanager
def opened_cluster() -> Iterator[Cluster]:
    """Open the cluster that a command is for; other programs may be using it."""
    home = chosen_home()
    with closing(Cluster(home, partial(ask_passphrase, home))) as cluster:
        yield cluster


def _aws(cluster: Cluster) -> AbstractContextManager[CliHooks | None]:
    """Return what AWS does when HSMs come and go, if its interfaces made the cluster."""
    home = cluster.home
    file = home.parent.parent / SERVICE / "state.db"
    if home.parent.name != CLUSTERS or not file.exists():
        return nullcontext()
    try:
        # Loaded only now: few clusters need it.
        from bridge.aws.cloudhsm.cli_hooks import cli_hooks
    except ImportError:
        # The server runs in another installation, which has the packages for it.
        return nullcontext()
    return cli_hooks(file, home, partial(ask_passphrase, home))


_hsm_argument = click.argument("hsm", metavar="HSM")
_address_option = click.option("--address", default="", metavar="IP", help="Its address; by default the next one.")


@click.command("create", cls=HomeCommand, epilog=environment(*NEW_HOME))
@new_home_options
def create(**options: Any) -> dict[str, object]:
    """Create a cluster of several HSMs.

    It is `hsmbridge init` with two HSMs by default: it makes an admin, named admin, and a first crypto user.
    """
    with warn_if_hsm_changes():
        made = make_home(new_home(), 2, **options)
    with closing(Cluster(made.home, lambda: made.passphrase)) as cluster:
        answer = {"home": str(made.home), "mode": made.plan.mode.value, **_list(cluster)}
    return answer if made.login is None else {**answer, "login-file": str(made.login)}


@click.command("add-hsm", cls=HomeCommand)
@_address_option
def add(address: str) -> dict[str, object]:
    """Add an HSM to the cluster, which works on meanwhile.

    It begins as a copy of a running one, with its users, policies and keys. In a cluster of AWS's interfaces it has an
    address of a subnet, and there is a backup from before, as after CreateHsm.
    """
    with opened_cluster() as cluster, _aws(cluster) as aws:
        with aws.adding(address) if aws else nullcontext(Membership(address=address)) as new:
            made = members.add(cluster, new.address, new.identifier)
        return _changed(cluster, made)


@click.command("remove-hsm", cls=HomeCommand)
@_hsm_argument
def remove(hsm: str) -> dict[str, object]:
    """Remove an HSM for good.

    HSM is its identifier or its address, as `hsmbridge cluster list` shows them. You cannot remove one that has the
    only copy of a key. In a cluster of AWS's interfaces this makes a backup, as DeleteHsm does.
    """
    with opened_cluster() as cluster, _aws(cluster) as aws:
        found = members.membership_of(members.find(cluster, hsm)).identifier
        with aws.removing(found) if aws else nullcontext():
            gone = members.remove(cluster, found)
    return {"message": f"HSM {gone.identifier} removed successfully"}


@click.command("stop-hsm", cls=HomeCommand)
@_hsm_argument
def stop(hsm: str) -> dict[str, object]:
    """Let an HSM fail: programs no longer reach it.

    `start-hsm` brings it back. HSM is its identifier or its address, as `hsmbridge cluster list` shows them.
    """
    with opened_cluster() as cluster:
        return _changed(cluster, members.stop(cluster, hsm))


@click.command("start-hsm", cls=HomeCommand)
@_hsm_argument
def start(hsm: str) -> dict[str, object]:
    """Bring a stopped HSM back.

    It gets the keys that it missed. Users and policies that it missed stay missing there, as with AWS. HSM is its
    identifier or its address, as `hsmbridge cluster list` shows them.
    """
    with opened_cluster() as cluster:
        return _changed(cluster, members.start(cluster, hsm))


@click.command("list", cls=HomeCommand)
def list_() -> dict[str, object]:
    """List the HSMs of the cluster.

    You see the address, the serial number, the power, and how many keys and users each has. An HSM has "faults" if
    `hsmbridge fault` ordered some for it.
    """
    with opened_cluster() as cluster:
        return _list(cluster)


def _list(cluster: Cluster) -> dict[str, object]:
    return {"hsms": [_shown(member) for member in members.members(cluster)]}


def _changed(cluster: Cluster, membership: Membership) -> dict[str, object]:
    """Return an HSM as it is after a change."""
    (member,) = (each for each in members.members(cluster) if each.membership.number == membership.number)
    return {"hsm": _shown(member)}


def _shown(member: Device) -> dict[str, object]:
    inside = count_contents(member.folder)
    shown: dict[str, object] = {
        "hsm-id": member.membership.identifier,
        "address": member.membership.address,
        "serial-number": member.serial.hex().upper(),
        "power": member.membership.power.value,
        "keys": inside.keys,
        "users": inside.users,
    }
    faults = describe_faults(member.membership.faults)
    return {**shown, "faults": faults} if faults else shown
