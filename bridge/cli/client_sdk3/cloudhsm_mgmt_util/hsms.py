"""Commands of ``cloudhsm_mgmt_util`` that select and describe HSMs, and copy keys and users between them."""

from __future__ import annotations

from collections.abc import Mapping

import click

from bridge.cli.client_sdk3.cloudhsm_mgmt_util.keys import FILE, KEY, USER
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import PORT
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.tool import ManagementTool
from bridge.cli.client_sdk3.hsm_info import certificate, hsm_info_text, user_by_number
from bridge.cli.client_sdk3.syntax import Arguments, Command, Quit, quit_tool
from bridge.cluster.hsm_lifecycle import membership_of
from bridge.engine import HsmError
from bridge.engine.model.quorum import Service

_SERVER = "server"
_KIND = "certificate-type"


def _enter_server_mode(tool: ManagementTool, args: Arguments) -> None:
    tool.selected = tool.server(args.number(_SERVER))
    click.echo("\nServer is in 'E2' mode...\n")


def _leave_server_mode(tool: ManagementTool, args: Arguments) -> None:
    if tool.selected is None:
        raise Quit
    tool.selected = None


def _enable_e2e(tool: ManagementTool, args: Arguments) -> None:
    for server in tool.targets():
        click.echo(f"E2E enabled on server {server}")


def _info(tool: ManagementTool, args: Arguments) -> None:
    server = tool.server(args.number(_SERVER))
    login = "Not logged in"
    if server.login:
        login = f"Logged in as '{server.login}'"

    known = membership_of(server.hsm)
    click.echo(
        "Id      Name                    Hostname         Port   State           Partition               LoginState\n"
        f"{server.number:<8}{known.address:<24}{known.address:<16} {PORT:<7}{'Connected':<16}"
        f"{known.identifier:<24}{login}"
    )


def _describe(tool: ManagementTool, args: Arguments) -> None:
    click.echo(f"Getting HSM Info on {len(tool.targets())} nodes")
    tool.report(
        "getHSMInfo", lambda server: f"\t\t*** Server {server.number} HSM Info ***\n{hsm_info_text(server.session)}"
    )


def _certificate(tool: ManagementTool, args: Arguments) -> None:
    server = tool.require_server_mode("getCert")
    args.write(FILE, certificate(server.cluster.home, args.number(_KIND)))
    click.echo("getCert Success")


def _sync_key(tool: ManagementTool, args: Arguments) -> None:
    source = tool.require_server_mode("syncKey")
    destination = tool.server(args.number(_SERVER))

    try:
        masked = source.session.extract_masked(args.number(KEY))
        if source.cluster is destination.cluster:
            destination.session.insert_masked(masked)
        else:
            # Within a clone, let its HSMs synchronise the new key.
            destination.replicating_session.insert_masked(masked)
    except HsmError as error:
        click.echo(f"syncKey failed: {tool.fail(error)}")
    else:
        click.echo("syncKey success")


def _sync_user(tool: ManagementTool, args: Arguments) -> None:
    source = tool.require_server_mode("syncUser")
    destination = tool.server(args.number(_SERVER))
    user = user_by_number(source.session, args.number(USER))

    step = "ExtractMaskedObject"
    try:
        masked = source.session.extract_masked_user(user.role, user.name)
        click.echo(f"{step}: 0x0 !")

        step = "InsertMaskedObject"
        destination.session.insert_masked_user(masked, tool.approvals.get(Service.USER), replaces=True)
        click.echo(f"{step}: 0x0 !")
    except HsmError as error:
        click.echo(f"{step}: 0x{error.code:x} !\nsyncUser failed: {tool.fail(error)}")
    else:
        click.echo("syncUser success")


COMMANDS: Mapping[str, Command[ManagementTool]] = {
    "server": Command(_enter_server_mode, "Send commands to one HSM only, until `exit`.", f"<{_SERVER}>"),
    "exit": Command(_leave_server_mode, "Leave server mode."),
    "quit": Command(quit_tool, "End the tool."),
    "enable_e2e": Command(_enable_e2e, "Does nothing: connections are always encrypted."),
    "info": Command(_info, "Show the connection to an HSM.", f"<what> <{_SERVER}>"),
    "getHSMInfo": Command(_describe, "Describe the HSMs. No login is needed."),
    "getCert": Command(_certificate, "Save the customer's root (4) or cluster certificate (8).", f"<{FILE}> <{_KIND}>"),
    "syncKey": Command(_sync_key, "Copy a key to another HSM, in this cluster or a clone.", f"<{KEY}> <{_SERVER}>"),
    "syncUser": Command(_sync_user, "Copy a user to another HSM, in this cluster or a clone.", f"<{USER}> <{_SERVER}>"),
}
