"""Decorators that add options to commands, and options with several values, such as ``--filter a b``."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from pathlib import Path
from typing import Any, override

import click

from bridge.spellings import member_of

Decorator = Callable[[Callable[..., Any]], Callable[..., Any]]


def options(*decorators: Decorator) -> Decorator:
    """Combine options; help shows them in this order."""

    def add(function: Callable[..., Any]) -> Callable[..., Any]:
        for option in reversed(decorators):
            function = option(function)
        return function

    return add


def file_option(*names: str, text: str, metavar: str = "FILE", **attributes: Any) -> Decorator:
    """Add an option that names a file. ``text`` is its help."""
    return click.option(*names, type=click.Path(path_type=Path), metavar=metavar, help=text, **attributes)


def choice_option(name: str, choices: Iterable[str], text: str) -> Decorator:
    """Add a required option whose value is one of these strings."""
    return click.option(name, required=True, type=click.Choice([str(choice) for choice in choices]), help=text)


def bytes_options(name: str, what: str) -> Decorator:
    """Add an option with Base64, and its ``-path`` variant for a file."""
    in_base64 = click.option(name, metavar="BASE64", help=f"The {what}.")
    return options(in_base64, file_option(f"{name}-path", text=f"File with the {what}."))


def host_option(text: str) -> Decorator:
    """Add ``--host``, which may be repeated; the parameter is ``hosts``."""
    return click.option("--host", "hosts", metavar="NAME_OR_IP", multiple=True, help=text)


class AnySpelling(click.Choice[str]):
    """A choice that is also taken as AWS's API spells it: ``NON_FIPS`` gives ``non-fips``."""

    def __init__(self, choices: Iterable[str]) -> None:
        super().__init__([str(choice) for choice in choices])

    @override
    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        return super().convert(member_of(self.choices, value) or value, param, ctx)


class VariadicOption(click.Option):
    """An option that consumes all arguments up to the next option. It may also be repeated."""

    def __init__(self, declarations: Sequence[str], **attributes: Any) -> None:
        super().__init__(declarations, multiple=True, **attributes)

    @override
    def make_metavar(self, ctx: click.Context) -> str:
        return f"{super().make_metavar(ctx)}..."


def repeat_variadic_options(words: Sequence[str], names: Collection[str], commands: Collection[str] = ()) -> list[str]:
    """Rewrite ``--filter a b`` as ``--filter a --filter b`` for click, up to the first of a group's ``commands``."""
    result: list[str] = []
    option = ""
    has_value = False

    for position, argument in enumerate(words):
        if argument == "--" or argument in commands:
            return [*result, *words[position:]]

        if argument.startswith("-"):
            option, equals, _ = argument.partition("=")
            has_value = bool(equals)
        else:
            if option in names and has_value:
                result.append(option)
            has_value = True
        result.append(argument)

    return result
