"""A tree's ``cloudhsm-cli``: the commands that AWS's has, for the clusters of ``etc/cloudhsm-cli.cfg``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, override

import click

from bridge.cli.cloudhsm_cli.early_refusals import recording_early_refusals
from bridge.cli.session.selection import TREE_OPTIONS, in_tree
from bridge.cli.terminal.help import SETTINGS
from bridge.cli.terminal.output import readable_usage
from bridge.cli.terminal.verbs import COMMANDS, Verbs
from bridge.client.tree import Component

_HELP = """hsmbridge in the place of AWS's cloudhsm-cli.

It talks to the HSMs in {config}, which configure-cli writes. Refusals are also logged, as that file says.

Example:
  configure-cli -a 127.0.0.1
  export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=alice:...
  cloudhsm-cli key list

Exit codes:
  0   done
  1   refused; the reason is in the JSON on standard output
  2   wrong usage
  74  the output could not be written
"""


class _Cli(Verbs):
    @override
    def make_context(self, *arguments: Any, **extra: Any) -> click.Context:
        with readable_usage():
            return super().make_context(*arguments, **extra)

    @override
    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        with recording_early_refusals(args):
            return super().resolve_command(ctx, args)

    @override
    def invoke(self, ctx: click.Context) -> object:
        with readable_usage():
            return super().invoke(ctx)


def run(component: Component, arguments: Sequence[str]) -> None:
    """Run one command line, and exit."""
    help_text = _HELP.format(config=component.config)
    cli = _Cli(COMMANDS, help=help_text, params=list(TREE_OPTIONS), context_settings=SETTINGS)
    add_version = click.version_option(component.tree.sdk_version(), "-V", "--version", message="%(prog)s %(version)s")
    add_version(cli)

    with in_tree(component):
        cli.main(arguments, prog_name="cloudhsm-cli")
