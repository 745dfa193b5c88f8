"""Record what cloudhsm-cli refuses before the command has a session: scripts often ignore such an error."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress

import click

from bridge.cli.formats.json import UnknownAttribute
from bridge.cli.session.command_state import command_name, command_state
from bridge.cli.session.findings import finding_of_command
from bridge.cli.session.login import bare_session
from bridge.cli.session.selection import CONNECTION_OPTIONS, TREE_OPTIONS, tree_cli
from bridge.contract.failed_calls import record_failed_call
from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode

_LIMITED_CHOICES = {
    "--curve": "unsupported-key",
    "--key-type-class": "unsupported-key",
    "--mldsa-algorithm": "unsupported-key",
    "key generate-asymmetric-pair": "unsupported-key",
    "key generate-symmetric": "unsupported-key",
    "--hash-function": "unsupported-algorithm",
    "--mgf": "unsupported-algorithm",
    "crypto sign": "unsupported-algorithm",
    "crypto verify": "unsupported-algorithm",
    "key unwrap": "unsupported-algorithm",
    "key wrap": "unsupported-algorithm",
}
"""The finding for a word that CloudHSM lacks, after an option or a group of commands."""

_OWN_OPTIONS = {"--as-admin", *(option.opts[0] for option in CONNECTION_OPTIONS.values())}


@contextmanager
def recording_early_refusals(unparsed: Sequence[str] = ()) -> Iterator[None]:
    """Record the block's error, unless the command has come as far as its session, which records by itself.

    Args:
        unparsed: the arguments that the block parses. Those after a wrong one may say where the HSM is.
    """
    arguments = list(unparsed)  # click's parser empties its list
    try:
        yield
    except HsmError as error:
        _record(error, arguments)
        raise
    except click.UsageError as error:
        finding, detail = _finding_of(error)
        # Outside a tree, the mistake may be in the very option that names the HSM.
        if finding or tree_cli():
            _record(HsmError(ReturnCode.ARGUMENTS_BAD, error.message, finding=finding, detail=detail), arguments)
        raise


def _finding_of(error: click.UsageError) -> tuple[str, str]:
    """Return the finding of a usage error, and its detail. That is never a word of the user's, which may be secret."""
    command = command_name()
    match error:
        case UnknownAttribute():
            return "refused-attribute", command
        case click.MissingParameter():
            return NO_FINDING, ""
        case click.BadParameter(param=click.Option(opts=[option, *_])):
            return _LIMITED_CHOICES.get(option, NO_FINDING), option
        case click.NoSuchOption(option_name=option) if option in _OWN_OPTIONS and tree_cli():
            return "own-options", option
        case click.exceptions.NoSuchCommand(command_name=word):
            wanted = f"{command} {word}".strip()
            if finding := finding_of_command(wanted):
                return finding, wanted
            return _LIMITED_CHOICES.get(command, NO_FINDING), command
    return NO_FINDING, ""


def _record(error: HsmError, arguments: list[str]) -> None:
    state = command_state()
    if state.has_connected or not {"--help", "-h"}.isdisjoint(arguments):
        return

    with suppress(HsmError, OSError, click.ClickException):  # the user must get the first error
        _read_connection_options(arguments)
        with bare_session() as session:
            record_failed_call(session, command_name() or "cloudhsm-cli", error)
            state.with_records.add(session)


def _read_connection_options(arguments: list[str]) -> None:
    options = TREE_OPTIONS if tree_cli() else CONNECTION_OPTIONS.values()
    reader = click.Command(None, params=list(options), add_help_option=False)
    reader.make_context(
        None, arguments, click.get_current_context(), ignore_unknown_options=True, allow_extra_args=True
    )
