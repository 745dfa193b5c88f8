"""``cloudhsm_mgmt_util``: users, keys and certificates of each HSM of a cluster."""

from __future__ import annotations

from pathlib import Path

import click

from bridge.cli.additions import note_sdk3
from bridge.cli.client_sdk3.cloudhsm_mgmt_util import approvals, hsms, keys, users
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import connected, entries
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.tool import Management
from bridge.cli.client_sdk3.syntax import Table, Terminal, converse
from bridge.cli.connection import hsm_options, require_local_hsm, strict_options
from bridge.cli.help import environment
from bridge.engine.users import PasswordHasher

_TABLE = Table(
    {**users.COMMANDS, **keys.COMMANDS, **approvals.COMMANDS, **hsms.COMMANDS},
    {
        "registerQuorumPubKey": "use registerMofnPubKey, which signs by itself what the HSM asks for",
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
    """Manage the HSMs of a cluster as with AWS's tool of that name, of client SDK 3.

    Commands go to all HSMs, or after `server N` to one. They come from the terminal or from standard input; `help`
    lists them. CONFIG is AWS's configuration file, which names HSMs by their addresses. Without it the tool
    connects to all HSMs of the home.

    Example:
      hsmbridge cloudhsm_mgmt_util
      hsmbridge cloudhsm_mgmt_util cloudhsm_mgmt_util.cfg < commands.txt
    """
    require_local_hsm()
    hasher = PasswordHasher()
    with connected(entries(config), hasher) as servers:
        note_sdk3(servers[0].cluster)
        tool = Management(servers, Terminal(), hasher)
        converse(tool.terminal, tool.prompt, _TABLE, tool)
        click.echo("\ndisconnecting from servers, please wait...\n")
