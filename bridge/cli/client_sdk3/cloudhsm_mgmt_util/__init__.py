"""``cloudhsm_mgmt_util``: users, keys and certificates of each HSM of a cluster."""

from __future__ import annotations

from pathlib import Path

import click

from bridge.cli.client_sdk3.cloudhsm_mgmt_util import approvals, hsms, keys, users
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import connect, read_config
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.tool import ManagementTool
from bridge.cli.client_sdk3.syntax import Table, Terminal, run_prompt
from bridge.cli.session.findings import note_sdk3
from bridge.cli.session.selection import hsm_options, require_local_hsm, strict_options
from bridge.cli.terminal.help import environment
from bridge.engine.model.passwords import PasswordHasher

_TABLE = Table(
    {**users.COMMANDS, **keys.COMMANDS, **approvals.COMMANDS, **hsms.COMMANDS},
    {
        "registerQuorumPubKey": "use registerMofnPubKey, which signs the HSM's challenge itself",
        "-2fa": "set the second factor with changePswd when the user exists",
        "1FA": "leave it out",
        "2FA": "use `changePswd … -2fa FILE`",
    },
)


@click.command("cloudhsm_mgmt_util", epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE"))
@hsm_options
@strict_options
@click.argument("config", required=False, type=click.Path(path_type=Path))
def cloudhsm_mgmt_util(config: Path | None) -> None:
    """Manage the HSMs of a cluster with the commands of AWS's client SDK 3 tool.

    Commands go to all HSMs, or to one after `server N`. Type them or pipe them in; `help` lists them. CONFIG is
    AWS's configuration file, which lists HSMs by address. Without it the tool connects to all HSMs of the home.

    Example:
      hsmbridge cloudhsm_mgmt_util
      hsmbridge cloudhsm_mgmt_util cloudhsm_mgmt_util.cfg < commands.txt
    """
    require_local_hsm()

    hasher = PasswordHasher()
    with connect(read_config(config), hasher) as servers:
        note_sdk3(servers[0].cluster)
        tool = ManagementTool(servers, Terminal(), hasher)
        run_prompt(tool.terminal, tool.prompt, _TABLE, tool)
        click.echo("\ndisconnecting from servers, please wait...\n")
