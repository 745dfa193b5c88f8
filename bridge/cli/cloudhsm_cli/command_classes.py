"""The click classes of cloudhsm-cli's commands and groups."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any, override

import click

from bridge.cli.cloudhsm_cli.early_refusals import recording_early_refusals
from bridge.cli.session.envelope import JsonCommand
from bridge.cli.session.selection import CONNECTION_OPTIONS, FOR_ONE_COMMAND, TREE_OPTIONS, tree_cli
from bridge.cli.terminal.help import Command, HelpGroup, environment
from bridge.contract.remedies import for_component

_ENVIRONMENT = environment(
    "HSMBRIDGE_HOME",
    "HSMBRIDGE_PASSPHRASE",
    "HSMBRIDGE_ENDPOINT",
    "HSMBRIDGE_TLS_CA_DATA",
    "HSMBRIDGE_AS_AWS",
    "CLOUDHSM_ROLE",
    "CLOUDHSM_PIN",
    "HSM_USER",
    "HSM_PASSWORD",
    "HSMBRIDGE_ADMIN_PASSWORD",
    "HSMBRIDGE_NEW_PASSWORD",
)
_TREE_ENVIRONMENT = environment("CLOUDHSM_ROLE", "CLOUDHSM_PIN", "HSMBRIDGE_AS_AWS")

_OWN_OPTIONS = (*CONNECTION_OPTIONS, "as_admin")
"""The options that AWS's cloudhsm-cli lacks, and so a tree's."""


class ConnectedCommand(Command):
    """A command whose help also lists the connection options in ``where`` and the variables, as far as they apply."""

    environment = _ENVIRONMENT
    where: Collection[str] = ()

    def __init__(self, *arguments: Any, **attributes: Any) -> None:
        super().__init__(*arguments, **attributes)
        self.epilog = self.epilog or self.environment
        self.params += [CONNECTION_OPTIONS[name] for name in self.where]

    @override
    def get_params(self, ctx: click.Context) -> list[click.Parameter]:
        parameters = super().get_params(ctx)
        if tree_cli() is None:
            return parameters

        parameters = [each for each in parameters if each.name not in _OWN_OPTIONS]
        if self.where:
            parameters += TREE_OPTIONS
        return parameters

    @override
    def get_help(self, ctx: click.Context) -> str:
        text = super().get_help(ctx)
        if tree_cli():
            return for_component("cli", text)
        return text

    @override
    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        own = []
        connection = []
        for parameter in self.get_params(ctx):
            if not isinstance(parameter, click.Option):
                continue
            record = parameter.get_help_record(ctx)
            if record is None:
                continue

            if parameter.name not in CONNECTION_OPTIONS and parameter not in TREE_OPTIONS:
                own.append(record)
            elif ctx.find_root().obj is None or parameter.name == FOR_ONE_COMMAND:
                connection.append(record)

        with formatter.section("Options"):
            formatter.write_dl(own)
        if isinstance(self, click.Group):
            self.format_commands(ctx, formatter)
        if connection:
            with formatter.section("Where the HSM is"):
                formatter.write_dl(connection)

    @override
    def format_epilog(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        if ctx.find_root().obj is not None:
            return

        if tree_cli():
            formatter.write_paragraph()
            with formatter.indentation():
                formatter.write_text(_TREE_ENVIRONMENT.lstrip())
        else:
            super().format_epilog(ctx, formatter)


class _RecordedCommand(Command):
    """A command whose errors reach the report. It comes after :class:`JsonCommand`, which turns them into output."""

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        with recording_early_refusals(args):
            return super().parse_args(ctx, args)

    @override
    def invoke(self, ctx: click.Context) -> Any:
        with recording_early_refusals():
            return super().invoke(ctx)


class HsmCommand(ConnectedCommand, JsonCommand, _RecordedCommand):
    """A command of cloudhsm-cli, with all connection options."""

    where = tuple(CONNECTION_OPTIONS)


class HomeCommand(ConnectedCommand, JsonCommand):
    """A command that works on a local home, without a login."""

    environment = environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE")
    where = ("home", "cluster_id", "as_aws", "aws_limits")


class HsmGroup(ConnectedCommand, HelpGroup):
    """A group of cloudhsm-cli commands, listed in the order in which they were added.

    In a tree it lacks the commands that work on a home, as AWS's cloudhsm-cli does.
    """

    command_class = HsmCommand

    @override
    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        command = super().get_command(ctx, cmd_name)
        if tree_cli() and isinstance(command, HomeCommand):
            return None
        return command

    @override
    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        with recording_early_refusals(args):
            return super().resolve_command(ctx, args)

    @override
    def list_commands(self, ctx: click.Context) -> list[str]:
        return [name for name in self.commands if self.get_command(ctx, name)]


def group(name: str, summary: str, *members: click.Command) -> HsmGroup:
    """Return a group with these first members."""
    return HsmGroup(name, {str(each.name): each for each in members}, help=summary)
