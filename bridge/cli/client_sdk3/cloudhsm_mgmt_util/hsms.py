"""Commands of ``cloudhsm_mgmt_util`` for HSMs: what they are, and what one gives to another."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import click

from bridge.cli.client_sdk3.cloudhsm_mgmt_util.keys import FILE, KEY, USER
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import PORT
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.tool import Management, reason
from bridge.cli.client_sdk3.hsm_info import certificate, described, user_of
from bridge.cli.client_sdk3.syntax import Command, End, Given, end
from bridge.cli.file_io import write
from bridge.cluster.members import membership_of
from bridge.engine import HsmError
from bridge.engine.quorum import Service

_SERVER, _KIND = "server", "certificate-type"


def _enter(tool: Management, given: Given) -> None:
    tool.alone = tool.server(given.number(_SERVER))
    click.echo("\nServer is in 'E2' mode...\n")


def _leave(tool: Management, given: Given) -> None:
    if tool.alone is None:
        raise End
    tool.alone = None


def _encrypt(tool: Management, given: Given) -> None:
    for server in tool.targets():
        click.echo(f"E2E enabled on server {server}")


def _info(tool: Management, given: Given) -> None:
    server = tool.server(given.number(_SERVER))
    login = f"Logged in as '{server.login}'" if server.login else "Not logged in"
    known = membership_of(server.hsm)
    click.echo(
        "Id      Name                    Hostname         Port   State           Partition               LoginState\n"
        f"{server.number:<8}{known.address:<24}{known.address:<16} {PORT:<7}{'Connected':<16}"
        f"{known.identifier:<24}{login}"
    )


def _describe(tool: Management, given: Given) -> None:
    click.echo(f"Getting HSM Info on {len(tool.targets())} nodes")

    tool.report(
        "getHSMInfo", lambda server: f"\t\t*** Server {server.number} HSM Info ***\n{described(server.session)}"
    )


def _certificate(tool: Management, given: Given) -> None:
    server = tool.only("getCert")
    write(Path(given[FILE]), certificate(server.cluster.home, given.number(_KIND)))
    click.echo("getCert Success")


def _sync_key(tool: Management, given: Given) -> None:
    source, destination, handle = tool.only("syncKey"), tool.server(given.number(_SERVER)), given.number(KEY)
    try:
        masked = source.session.extract_masked(handle)
        # The HSMs of a clone synchronise a key that is new there.
        session = destination.session if source.cluster is destination.cluster else destination.replicating_session
        session.insert_masked(masked)
    except HsmError as error:
        click.echo(f"syncKey failed: {reason(error)}")
    else:
        click.echo("syncKey success")


def _sync_user(tool: Management, given: Given) -> None:
    source, destination = tool.only("syncUser"), tool.server(given.number(_SERVER))
    user = user_of(source.session, given.number(USER))
    step = "ExtractMaskedObject"
    try:
        masked = source.session.extract_masked_user(user.role, user.name)
        click.echo(f"{step}: 0x0 !")
        step = "InsertMaskedObject"
        destination.session.insert_masked_user(masked, tool.approvals.get(Service.USER), replaces=True)
        click.echo(f"{step}: 0x0 !")
    except HsmError as error:
        click.echo(f"{step}: 0x{error.code:x} !\nsyncUser failed: {reason(error)}")
    else:
        click.echo("syncUser success")


COMMANDS: Mapping[str, Command[Management]] = {
    "server": Command(_enter, "Enter server mode: commands go to one HSM, until `exit`.", f"<{_SERVER}>"),
    "exit": Command(_leave, "Leave server mode."),
    "quit": Command(end, "End the tool."),
    "enable_e2e": Command(_encrypt, "Encrypt the connections, as they always are."),
    "info": Command(_info, "Show the connection to an HSM.", f"<what> <{_SERVER}>"),
    "getHSMInfo": Command(_describe, "Describe the HSMs. No login is needed."),
    "getCert": Command(
        _certificate,
        "Save a certificate: the customer's root is 4, the cluster's certificate 8.",
        f"<{FILE}> <{_KIND}>",
    ),
    "syncKey": Command(_sync_key, "Copy a key to another HSM, of this cluster or of a clone.", f"<{KEY}> <{_SERVER}>"),
    "syncUser": Command(
        _sync_user, "Copy a user to another HSM, of this cluster or of a clone.", f"<{USER}> <{_SERVER}>"
    ),
}
