"""The refusals of a tree's cloudhsm-cli: they name its own commands, and go to its log too."""

from __future__ import annotations

import click

from bridge.cli.session.selection import connection
from bridge.client.configuration import Configuration, default_log
from bridge.client.tree import Component
from bridge.contract.remedies import for_component
from bridge.engine.errors import HsmError


def log_refusal(component: Component, message: str) -> str:
    """Log the refusal of the current command, and return its message as the tree words it."""
    try:
        log = Configuration(component, connection().config).log()
    except HsmError:  # this may be the refusal itself
        log = default_log(component)

    context = click.get_current_context()
    # A refusal of an option comes while the group still makes the command's context.
    path = f"{context.command_path} {context.invoked_subcommand or ''}"
    command = path.removeprefix(context.find_root().command_path).strip()

    reworded = for_component(component.name, message)
    log.refusal(command, reworded)
    return reworded
