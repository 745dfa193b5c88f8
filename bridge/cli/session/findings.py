"""Record uses of commands and options that AWS's tools lack, for the report and strict mode."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path

import click

from bridge.cli.session import selection
from bridge.cli.session.command_state import command_name, command_state
from bridge.cli.session.option_findings import findings_of_options
from bridge.cli.terminal.verbs import COMMANDS
from bridge.cluster import Cluster
from bridge.contract.failed_calls import record_failed_call
from bridge.engine import HsmError, Session
from bridge.engine.findings.fallbacks import fingerprint
from bridge.engine.findings.places import NOWHERE, Place
from bridge.engine.findings.programs import Request
from bridge.engine.findings.rules.refusals import finding_of
from bridge.engine.findings.rules.rule import Effect
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.strict_mode import record_finding, strictness_from_env
from bridge.engine.model.profiles import HsmType
from bridge.locate.runs import named_run
from bridge.store.disk.layout import home_strictness, require_home
from bridge.store.home.stored_counts import StoredCounts

_FINDING_OF = {
    "keys": "own-commands",
    "certificate": "own-commands",
    "audit": "own-commands",
    "cluster list": "own-commands",
    "cluster add-hsm": "own-commands",
    "cluster remove-hsm": "own-commands",
    "cluster backup": "backup-by-order",
    "cluster clone": "backup-by-order",
    "quorum token-sign list-timeouts": "token-timeouts",
    "quorum token-sign set-timeout": "token-timeouts",
    "import": "import-private-keys",
    "key import masked-object": "key-files",
    "cluster create": None,
    "cluster restore": None,
    "cluster stop-hsm": None,
    "cluster start-hsm": None,
}
"""The finding for each command or whole verb. None: it only creates a test HSM or makes one fail."""


def finding_of_command(command: str) -> str | None:
    """Return the finding for a command that cloudhsm-cli lacks, if it has one."""
    verb = command.partition(" ")[0]
    return _FINDING_OF.get(command) or _FINDING_OF.get(verb)


def command_place() -> Place:
    """Return the place of the findings of a session that the running command opens; empty outside a command."""
    context = click.get_current_context(silent=True)
    if context is None:
        return NOWHERE

    program = "cloudhsm-cli" if selection.tree_cli() else "hsmbridge"
    is_interactive = context.find_root().obj is not None  # later commands share the session
    return Place(program=program, command="interactive" if is_interactive else command_name())


def note_command(hsm: Session | Path) -> None:
    """Record the current command in a session or a home, before it runs.

    Raises:
        click.UsageError: if the strict mode refuses a command or an encoding that cloudhsm-cli lacks.
        HsmError: with the finding's code, if the strict mode refuses another option.
    """
    context = click.get_current_context()
    command = command_name()
    verb = command.partition(" ")[0]

    if name := finding_of_command(command):
        _record(hsm, name, command, f"unrecognized subcommand '{context.info_name}'")
    elif verb in COMMANDS and command not in _FINDING_OF:
        _note_options(hsm, context)


def _note_options(hsm: Session | Path, context: click.Context) -> None:
    encoding = context.params.get("encoding")
    if encoding in ("masked-object", "pkcs11-provider-pem"):
        _record(hsm, "key-files", f"--encoding {encoding}", f"invalid value '{encoding}' for '--encoding <ENCODING>'")

    for option in ("home", "endpoint", "as_admin"):
        if context.params.get(option) or f"{selection.__name__}.{option}" in context.meta:
            _record(hsm, "own-options", f"--{option.replace('_', '-')}")

    for use in findings_of_options(context):
        _record(hsm, use.name, use.detail)


def note_finding(session: Session, name: str, detail: str = "") -> None:
    """Record a finding that a command finds while it runs.

    Raises:
        HsmError: with the finding's code, if the strict mode refuses it.
    """
    _record(session, name, detail)


@contextmanager
def recording_errors(session: Session) -> Iterator[None]:
    """Record the error with which a command of cloudhsm-cli leaves the block."""
    try:
        yield
    except HsmError as error:
        record_failed_call(session, command_name(), error)
        if finding_of(error):
            command_state().with_records.add(session)
        raise


def note_message(session: Session, message: bytes) -> None:
    """Say which message the next signature is for, because the HSM may get only its digest."""
    with suppress(HsmError):  # the signature itself reports such an error
        session.note_request(Request.MESSAGE, fingerprint(message), 0, NOWHERE)


def note_login(session: Session) -> None:
    """Record a login of a cloudhsm-cli command that did not use AWS's variables."""
    if not os.environ.get("CLOUDHSM_PIN"):
        _record(session, "own-options", "a login without CLOUDHSM_PIN")


def note_sdk3(cluster: Cluster) -> None:
    """Record the use of a client SDK 3 tool. Strict mode allows it only on hsm1.medium."""
    if cluster.all()[0].profile.hsm_type is HsmType.HSM1_MEDIUM:
        name = "sdk3"
    else:
        name = "sdk3-tools"
    _record(cluster.home, name, str(click.get_current_context().info_name))


def _record(hsm: Session | Path, name: str, detail: str, usage_error: str = "") -> None:
    """Record a finding. ``usage_error`` is cloudhsm-cli's message for the word that it lacks."""
    if name == "key-files" and not selection.tree_cli():
        name = "own-options"  # only a call of cloudhsm-cli is a call that production would make

    try:
        if isinstance(hsm, Path):
            require_home(hsm)
            with closing(StoredCounts(hsm)) as observations:
                strictness = strictness_from_env().or_stricter(home_strictness(hsm))
                record_finding(observations.of_run(named_run()), strictness, name, detail)
        else:
            if FINDINGS[name].effect is not Effect.TELL:
                command_state().with_records.add(hsm)
            hsm.record_finding(name, detail)
    except HsmError as error:
        if usage_error and error.code is FINDINGS[name].code:
            raise click.UsageError(f"{usage_error}. {error.message}") from None
        raise
