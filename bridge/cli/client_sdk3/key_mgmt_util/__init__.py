"""``key_mgmt_util``: the keys of a crypto user, on all HSMs of a cluster at once."""

from __future__ import annotations

from collections.abc import Sequence

import click

from bridge.cli.client_sdk3.key_mgmt_util import generating, import_export, keys, signing, users, wrapping
from bridge.cli.client_sdk3.key_mgmt_util.tool import KeyTool
from bridge.cli.client_sdk3.syntax import CommandError, Quit, Table, Terminal, run_prompt
from bridge.cli.session.findings import note_sdk3
from bridge.cli.session.login import open_cluster
from bridge.cli.session.selection import hsm_home, hsm_options, require_local_hsm, strict_options
from bridge.cli.terminal.help import environment

TABLE = Table(
    {
        **users.COMMANDS,
        **generating.COMMANDS,
        **keys.COMMANDS,
        **wrapping.COMMANDS,
        **import_export.COMMANDS,
        **signing.COMMANDS,
    },
    {
        **dict.fromkeys(
            ("getToken", "delToken", "approveToken", "listTokens"),
            "`hsmbridge interactive` has approvals for keys, with the commands of `quorum token-sign`",
        ),
        "createPublicKey": "use importPubKey",
        "genDSAKeyPair": "the HSM has no DSA keys; use genRSAKeyPair or genECCKeyPair",
        "genPBEKey": "the HSM cannot derive keys from passwords; use genSymKey",
        "aesWrapUnwrap": "import the file with imSymKey, and use wrapKey; or unWrapKey and then exSymKey",
        "-i": "a key is always wrapped with the standard IV; leave it out",
        "-m_value": "only generated keys can need approvals; leave it out",
    },
)

_ONE_LINE = "singlecmd"


@click.command(
    "key_mgmt_util",
    epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE"),
    context_settings={"ignore_unknown_options": True, "allow_interspersed_args": False},
)
@hsm_options
@strict_options
@click.argument("words", metavar="[singlecmd COMMAND...]", nargs=-1, type=click.UNPROCESSED)
@click.pass_context
def key_mgmt_util(context: click.Context, words: tuple[str, ...]) -> None:
    """Make and use keys with the commands of AWS's client SDK 3 tool.

    Type commands or pipe them in; `help` lists them. Or put them after singlecmd, starting with a login; the exit code
    is then 1 if one is refused. Other users of this computer can see a password on the command line.

    Example:
      hsmbridge key_mgmt_util
      hsmbridge key_mgmt_util singlecmd loginHSM -u CU -s alice -hpswd genSymKey -t 31 -s 32 -l data
    """
    require_local_hsm()

    # AWS's guide has an example with the name of another program in front.
    if words and words[0] == "Cfm3Util":
        words = words[1:]
    if words and words[0] != _ONE_LINE:
        raise click.UsageError(f"{words[0]!r} is not allowed here: put {_ONE_LINE} before the commands.")

    with open_cluster(hsm_home()) as cluster:
        note_sdk3(cluster)
        tool = KeyTool(cluster, Terminal())
        if not words:
            run_prompt(tool.terminal, lambda: "Command:  ", TABLE, tool)
            return

        rest: Sequence[str] = words[1:]
        try:
            while rest and not tool.failed:
                rest = TABLE.run(tool, rest, several=True)
        except CommandError as error:
            raise click.UsageError(str(error)) from None
        except Quit:
            raise click.Abort from None
        context.exit(tool.failed)
