"""Print results and refusals in cloudhsm-cli's JSON envelope."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, override

import click

from bridge.cli.session.selection import has_home_option, tree_cli
from bridge.cli.session.unusable_home import refusing_unusable_home
from bridge.cli.terminal.help import Command
from bridge.cli.terminal.options import VariadicOption, repeat_variadic_options
from bridge.engine.errors import HsmError
from bridge.engine.findings.strict_mode import LEAVE_COMMAND
from bridge.engine.notations import with_cli_names
from bridge.quoting import printable_json
from bridge.store.disk.layout import default_home, option_for_home
from bridge.system.ci_logs import escape_ci_commands

_REFUSALS = {"bridge.jvm.jdk": "NoJdk", "bridge.aws.core.errors": "AwsError"}


def message_of(error: Exception) -> str | None:
    """Return the message of a refusal, or None if the error is a bug in this program."""
    # If one of these was raised, its module is loaded. Importing it here would load JPype for every refusal.
    refusals = [HsmError]
    for module_name, class_name in _REFUSALS.items():
        if module := sys.modules.get(module_name):
            refusals.append(getattr(module, class_name))

    if not isinstance(error, tuple(refusals)):
        return None
    return escape_ci_commands(_for_this_command(str(error)))


def _for_this_command(message: str) -> str:
    """Reword a message of the engine, which knows neither the options' names nor the home that they have chosen."""
    if has_home_option():
        message = message.replace(LEAVE_COMMAND, LEAVE_COMMAND + option_for_home(default_home()))
    return with_cli_names(message)


def print_envelope(data: object, error_code: int = 0) -> None:
    """Print a result or an error message as JSON."""
    click.echo(printable_json({"error_code": error_code, "data": data}, indent=2))


@contextmanager
def refusals_in_json(enabled: bool = True) -> Iterator[None]:
    """If ``enabled``, print a refusal inside the block as JSON, and exit with code 1."""
    try:
        with refusing_unusable_home():
            yield
    except HsmError as error:
        if not enabled:
            raise

        message = _for_this_command(error.message)
        if component := tree_cli():
            from bridge.cli.session.tree_refusals import log_refusal  # only a tree has a log

            message = log_refusal(component, message)

        print_envelope(message, 1)
        click.get_current_context().exit(1)


class JsonCommand(Command):
    """A command that prints its function's result, or its refusal, as JSON. It supports variadic options."""

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        names = {name for option in self.params if isinstance(option, VariadicOption) for name in option.opts}
        commands = self.commands if isinstance(self, click.Group) else ()
        return super().parse_args(ctx, repeat_variadic_options(args, names, commands))

    @override
    def make_context(self, *arguments: Any, **extra: Any) -> click.Context:
        with refusals_in_json():
            return super().make_context(*arguments, **extra)

    @override
    def invoke(self, ctx: click.Context) -> None:
        with refusals_in_json():
            data = super().invoke(ctx)
            if data is not None:
                print_envelope(data)


class JsonGroup(click.Group, JsonCommand):
    """A group of :class:`JsonCommand`."""

    command_class = JsonCommand
