"""All commands and groups of the command line."""

import click

from bridge.cli import cli


def commands(group: click.Group = cli) -> list[tuple[str, ...]]:
    """Return the words of every command and group."""
    context = click.Context(group)
    found: list[tuple[str, ...]] = []
    for name in group.list_commands(context):
        command = group.get_command(context, name)
        inner = commands(command) if isinstance(command, click.Group) else []
        found += [(name,), *((name, *words) for words in inner)]
    return found


ALL = commands()
