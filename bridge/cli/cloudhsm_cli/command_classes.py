"""The click classes of cloudhsm-cli's commands and groups."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

import click

from bridge.cli.help import Command, HelpGroup, environment
from bridge.cli.hsm_selection import CONNECTION_OPTIONS
from bridge.cli.json_envelope import JsonCommand
from bridge.typing_override import override

_ENVIRONMENT = environment(
    *("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE", "HSMBRIDGE_ENDPOINT", "HSMBRIDGE_TLS_CA_DATA", "HSMBRIDGE_AS_AWS"),
    *("CLOUDHSM_ROLE", "CLOUDHSM_PIN", "HSM_USER", "HSM_PASSWORD"),
    *("HSMBRIDGE_ADMIN_PASSWORD", "HSMBRIDGE_NEW_PASSWORD"),
)


class ConnectedCommand(Command):
    """A command whose help also lists the connection options in ``where`` and the variables, unless interactive."""

    environment = _ENVIRONMENT
    where: Collection[str] = ()

    def __init__(self, *arguments: Any, **attributes: Any) -> None:
        super().__init__(*arguments, **attributes)
        self.epilog = self.epilog or self.environment
        self.params += [CONNECTION_OPTIONS[name] for name in self.where]

    @override
    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        own, connection = list[tuple[str, str]](), list[tuple[str, str]]()
        for parameter in self.get_params(ctx):
            if isinstance(parameter, click.Option) and (record := parameter.get_help_record(ctx)):
                (connection if parameter.name in CONNECTION_OPTIONS else own).append(record)
        with formatter.section("Options"):
            formatter.write_dl(own)
        if isinstance(self, click.Group):
            self.format_commands(ctx, formatter)
        if connection and ctx.find_root().obj is None:
            with formatter.section("Where the HSM is"):
                formatter.write_dl(connection)

    @override
    def format_epilog(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        if ctx.find_root().obj is None:
            super().format_epilog(ctx, formatter)


class HsmCommand(ConnectedCommand, JsonCommand):
    """A command of cloudhsm-cli, with all connection options."""

    where = tuple(CONNECTION_OPTIONS)


class HsmGroup(ConnectedCommand, HelpGroup):
    """A group of cloudhsm-cli commands, listed in the order in which they were added."""

    command_class = HsmCommand

    @override
    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(self.commands)


def group(name: str, summary: str, *members: click.Command) -> HsmGroup:
    """Return a group with these first members."""
    return HsmGroup(name, {str(each.name): each for each in members}, help=summary)
