"""``key_mgmt_util``: the keys of a crypto user, on all HSMs of a cluster at once."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from functools import partial

import click

from bridge.cli.additions import note_sdk3
from bridge.cli.client_sdk3.key_mgmt_util import generating, import_export, keys, signing, users, wrapping
from bridge.cli.client_sdk3.key_mgmt_util.tool import KeyTool
from bridge.cli.client_sdk3.syntax import End, Misused, Table, Terminal, converse
from bridge.cli.connection import hsm_home, hsm_options, require_local_hsm, strict_options
from bridge.cli.help import environment
from bridge.cli.prompts import ask_passphrase
from bridge.cluster import Cluster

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
        "genPBEKey": "the HSM makes no keys of passwords; use genSymKey",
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
    """Make and use keys as with AWS's tool of that name, of client SDK 3.

    Commands come from the terminal or from standard input; `help` lists them. After singlecmd they stand on the command
    line, a login first; the exit code is then 1 if one is refused. Other users of the computer see a password there.

    Example:
      hsmbridge key_mgmt_util
      hsmbridge key_mgmt_util singlecmd loginHSM -u CU -s alice -hpswd genSymKey -t 31 -s 32 -l data
    """
    require_local_hsm()
    # AWS's guide has an example with the name of another program in front.
    words = words[words[:1] == ("Cfm3Util",) :]
    if words and words[0] != _ONE_LINE:
        raise click.UsageError(f"{words[0]!r} is not {_ONE_LINE}, after which commands follow.")
    home = hsm_home()
    with closing(Cluster(home, partial(ask_passphrase, home))) as cluster:
        note_sdk3(cluster)
        tool = KeyTool(cluster, Terminal())
        if not words:
            converse(tool.terminal, lambda: "Command:  ", TABLE, tool)
            return
        rest: Sequence[str] = words[1:]
        try:
            while rest and not tool.failed:
                rest = TABLE.run(tool, rest, several=True)
        except Misused as error:
            raise click.UsageError(str(error)) from None
        except End:
            raise click.Abort from None
        context.exit(tool.failed)
