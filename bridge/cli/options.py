"""Options of commands, as decorators of their functions.

Some take several values, as cloudhsm-cli's do: ``--filter attr.label=signer attr.class=private-key``.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from pathlib import Path
from typing import Any

import click

from bridge.overriding import override

Decorator = Callable[[Callable[..., Any]], Callable[..., Any]]
"""What click makes of an option: it adds the option to a function."""


def options(*added: Decorator) -> Decorator:
    """Add several options, which help shows in this order."""

    def add(function: Callable[..., Any]) -> Callable[..., Any]:
        for option in reversed(added):
            function = option(function)
        return function

    return add


def file_option(*names: str, text: str, **attributes: Any) -> Decorator:
    """Add an option that names a file."""
    return click.option(*names, type=click.Path(path_type=Path), **{"metavar": "FILE", **attributes}, help=text)


def host_option(text: str) -> Decorator:
    """Add ``--host``, which may be repeated and gives ``hosts``."""
    return click.option("--host", "hosts", metavar="NAME_OR_IP", multiple=True, help=text)


class VariadicOption(click.Option):
    """An option that takes all arguments up to the next option; it may also be repeated."""

    def __init__(self, declarations: Sequence[str], **attributes: Any) -> None:
        super().__init__(declarations, multiple=True, **attributes)

    @override
    def make_metavar(self, ctx: click.Context) -> str:
        return f"{super().make_metavar(ctx)}..."


def repeat_variadic_options(
    arguments: Sequence[str], names: Collection[str], commands: Collection[str] = ()
) -> list[str]:
    """Write the name of an option before each of its values, which is how click takes several.

    If ``names`` has ``--filter``, then ``--filter a b`` becomes ``--filter a --filter b``. What follows one of a
    group's ``commands`` is left as it is.
    """
    result: list[str] = []
    option, has_value = None, False
    for position, argument in enumerate(arguments):
        if argument == "--" or argument in commands:
            return [*result, *arguments[position:]]
        name, equals, _ = argument.partition("=")
        if argument.startswith("-"):
            option, has_value = (name if name in names else None), bool(equals)
        else:
            if option and has_value:
                result.append(option)
            has_value = True
        result.append(argument)
    return result
