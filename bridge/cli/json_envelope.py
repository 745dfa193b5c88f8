"""Answers and refusals in JSON, in the envelope of cloudhsm-cli."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import click

from bridge.cli.help import Command
from bridge.cli.options import VariadicOption, repeat_variadic_options
from bridge.engine.cli_attribute_names import with_cli_names
from bridge.engine.errors import HsmError
from bridge.overriding import override

_REFUSALS = {"bridge.jvm.jdk": "NoJdk", "bridge.aws.errors": "AwsError"}


def message_of(error: Exception) -> str | None:
    """Return the sentence to show for a refusal, or None if the error is a fault of this program."""
    # Whoever raised one of these has loaded its module; loading them here would load JPype for every refusal.
    others = (sys.modules.get(module) for module in _REFUSALS)
    refusals = (HsmError, *(getattr(module, _REFUSALS[module.__name__]) for module in others if module))
    return with_cli_names(str(error)) if isinstance(error, refusals) else None


def print_envelope(data: object, error_code: int = 0) -> None:
    """Print a result, or why there is none, in the envelope of cloudhsm-cli."""
    click.echo(json.dumps({"error_code": error_code, "data": data}, indent=2))


@contextmanager
def refusals_in_json(asked: bool = True) -> Iterator[None]:
    """Print a refusal inside the block in the envelope of cloudhsm-cli, and end with exit code 1.

    Unless the user ``asked`` for JSON, the refusal goes on, and is shown as by every other verb.
    """
    try:
        yield
    except HsmError as error:
        if not asked:
            raise
        print_envelope(with_cli_names(error.message), 1)
        click.get_current_context().exit(1)


class JsonCommand(Command):
    """A command that prints what its function returns, or why it was refused, in the envelope of cloudhsm-cli.

    Its :class:`VariadicOption` options take several values each.
    """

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
    """A group of such commands."""

    command_class = JsonCommand
