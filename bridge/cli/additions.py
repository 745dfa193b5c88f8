"""What a script does with the command line that AWS's tools do not: for the report and the strict mode."""

from __future__ import annotations

import os
from contextlib import closing
from pathlib import Path

import click

from bridge.cli import connection
from bridge.cli.verbs import COMMANDS
from bridge.cluster import Cluster
from bridge.engine import HsmError, Session
from bridge.engine.additions import ADDITIONS
from bridge.engine.settings import HsmType
from bridge.engine.strictness import strictness_from_env, use_addition
from bridge.store.home import home_strictness, require_home
from bridge.store.use_counts import Uses

_OWN = {
    **dict.fromkeys(("keys", "certificate", "audit"), "own-commands"),
    **dict.fromkeys(("cluster list", "cluster add-hsm", "cluster remove-hsm"), "own-commands"),
    **dict.fromkeys(("cluster backup", "cluster clone"), "backup-by-order"),
    "import": "import-private-keys",
    "key import masked-object": "key-files",
    **dict.fromkeys(("cluster create", "cluster restore", "cluster stop-hsm", "cluster start-hsm"), None),
}
"""The rows of commands and of whole verbs; None for those that only make an HSM for tests, or let it fail."""


def note_command(hsm: Session | Path) -> None:
    """Record the command that runs, in a session or a home, before it does anything; the strict mode may refuse it."""
    context = click.get_current_context()
    command = context.command_path.removeprefix(context.find_root().command_path).strip()
    verb, encoding = command.partition(" ")[0], context.params.get("encoding")
    if name := _OWN.get(command) or _OWN.get(verb):
        _use(hsm, name, command, f"unrecognized subcommand '{context.info_name}'")
    elif verb in COMMANDS and command not in _OWN:
        if encoding in ("masked-object", "pkcs11-provider-pem"):
            _use(hsm, "key-files", f"--encoding {encoding}", f"invalid value '{encoding}' for '--encoding <ENCODING>'")
        for option in ("home", "endpoint", "as_admin"):
            if context.params.get(option) or f"{connection.__name__}.{option}" in context.meta:
                _use(hsm, "own-options", f"--{option.replace('_', '-')}")


def note_login(session: Session) -> None:
    """Record that a command of cloudhsm-cli has logged in by other means than AWS's variables."""
    if not os.environ.get("CLOUDHSM_PIN"):
        _use(session, "own-options", "a login without CLOUDHSM_PIN")


def note_sdk3(cluster: Cluster) -> None:
    """Record a tool of client SDK 3; the strict mode refuses it on other HSMs than hsm1.medium."""
    name = "sdk3" if cluster.all()[0].profile.hsm_type is HsmType.HSM1_MEDIUM else "sdk3-tools"
    _use(cluster.home, name, str(click.get_current_context().info_name))


def _use(hsm: Session | Path, name: str, detail: str, unknown: str = "") -> None:
    """Record an addition; ``unknown`` is how cloudhsm-cli says that it lacks a word, which is wrong usage there."""
    try:
        if isinstance(hsm, Path):
            require_home(hsm)
            with closing(Uses(hsm)) as uses:
                use_addition(uses, strictness_from_env().or_stricter(home_strictness(hsm)), name, detail)
        else:
            hsm.use_addition(name, detail)
    except HsmError as error:
        if unknown and error.code is ADDITIONS[name].code:
            raise click.UsageError(f"{unknown}. {error.message}") from None
        if isinstance(hsm, Path):  # a daemon of an older release records nothing, and does the work all the same
            raise
