"""The name of the running command, and how far it has come."""

from __future__ import annotations

from dataclasses import dataclass, field

import click

from bridge.engine import Session


@dataclass
class CommandState:
    """What decides how a command's findings reach the report.

    Attributes:
        has_connected: whether it has tried to open a session.
        has_tried_login: whether it has sent a password. A wrong one must not count twice.
        with_records: the sessions in which it has recorded something that is worth a login.
    """

    has_connected: bool = False
    has_tried_login: bool = False
    with_records: set[Session] = field(default_factory=set)


def command_state() -> CommandState:
    """Return the state of the running command; in interactive mode, each line has its own."""
    context = click.get_current_context(silent=True)
    if context is None:  # a thread of the JVM logs in
        return CommandState()

    state: CommandState = context.meta.setdefault(__name__, CommandState())
    return state


def command_name() -> str:
    """Return the words of the running command, such as ``key list``."""
    context = click.get_current_context()
    return context.command_path.removeprefix(context.find_root().command_path).strip()
