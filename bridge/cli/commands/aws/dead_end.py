"""What a shell gets if ``hsmbridge aws`` or ``aws login`` fails.

``eval "$(hsmbridge aws)"`` ignores the command's exit code. Without output, the script would go on with the real AWS.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise

import click

from bridge.aws.core.names import endpoint_variables
from bridge.system.shells import POSIX, POWERSHELL, SHELL

DEAD_URL = "http://127.0.0.1:4"
"""IANA has not assigned this port. Not 9, which users set themselves to guard a terminal: that must never be unset."""

OTHER_SERVICES = "AWS_ENDPOINT_URL"
"""For the services that hsmbridge lacks. After a failure, the terminal still has the user's real credentials."""

_WITHOUT_VARIABLES = {"--stop", "--status", "--foreground"}


def dead_end(arguments: Sequence[str], aws: click.Group) -> Iterator[str]:
    """Yield the lines for a call that has failed; none if it would not have printed variables.

    Args:
        arguments: the words after ``aws``. They are not parsed, because a mistake in them may be the failure.
    """
    with_value = {name for each in aws.params if each.type is not click.BOOL for name in each.opts}
    words = (word for before, word in pairwise(["", *arguments]) if before not in with_value)
    command = next((word for word in words if word in aws.commands), None)
    if command not in (None, "login") or _WITHOUT_VARIABLES.intersection(arguments):
        return

    variables = {**endpoint_variables(DEAD_URL), "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "false"}
    form = _format_in(arguments)
    if form == "env":
        yield from (f"{name}={value}" for name, value in {**variables, OTHER_SERVICES: DEAD_URL}.items())
        return

    shell = SHELL
    if command == "login":
        shell = POWERSHELL if form == "powershell" else POSIX
    yield from (shell.export(name, value) for name, value in variables.items())
    yield shell.export_default(OTHER_SERVICES, DEAD_URL)
    yield shell.failure


def _format_in(arguments: Sequence[str]) -> str | None:
    words = [part for word in arguments for part in word.lower().split("=", 1)]
    return next((value for name, value in pairwise(words) if name == "--format"), None)
