"""The options of ``hsmbridge update``, and what it prints."""

from __future__ import annotations

from collections import defaultdict
from pathlib import Path
from typing import Any

import click

from bridge.cli.commands.update.home import UpdatedHome, update_home
from bridge.cli.session.envelope import print_envelope, refusals_in_json
from bridge.cli.session.selection import hsm_home, hsm_options, warn_of_other_endpoint
from bridge.cli.terminal.help import environment
from bridge.cli.terminal.options import AnySpelling, file_option
from bridge.engine.limits import MAX_HSMS
from bridge.engine.model.profiles import HsmType, Mode
from bridge.properties.reading import read_properties
from bridge.quoting import printable, some_labels
from bridge.store.disk.layout import LOGIN
from bridge.system.shells import SHELL
from bridge.update.settings import Shape

_DIFFERS = 3


@click.command(
    epilog=environment(
        "HSMBRIDGE_HOME", "HSMBRIDGE_ADMIN_PASSWORD", "HSM_USER", "HSMBRIDGE_PASSPHRASE", "HSMBRIDGE_KEYSTORE_PASSWORD"
    )
)
@hsm_options
@file_option("--properties", required=True, text="The hsmbridge.properties that the home should follow.")
@file_option("--twin", multiple=True, text="Overrides the line twin, as for `init`. May be repeated.")
@click.option("--hsm-type", type=AnySpelling(HsmType), help="Overrides the line hsm-type.")
@click.option("--mode", type=AnySpelling(Mode), help="Overrides the line mode.")
@click.option("--hsms", type=click.IntRange(1, MAX_HSMS), metavar="N", help="Overrides the line hsms.")
@click.option("--json", "as_json", is_flag=True, help="Print all that was added, and all that differs, in JSON.")
def update(properties: Path, twin: tuple[Path, ...], as_json: bool, **options: Any) -> None:
    """Add the users, keys and certificates of hsmbridge.properties that a home lacks, also to its keystore files.

    Nothing that exists is changed or deleted. If something differs from the file, the command names it, adds all the
    rest, and exits with 3. You need the admin's password, or the kept login. If it is interrupted, repeat it.

    New certificates come from a further test CA, which is added to the trust store and to ca.pem. Restart the programs
    that have read those files.

    Example:
      hsmbridge update --properties src/test/resources/hsmbridge.properties
    """
    warn_of_other_endpoint("update")
    with refusals_in_json(as_json):
        home = hsm_home()
        updated = update_home(home, read_properties(properties), twin, Shape(**options))

    changes = updated.changes
    if changes.added:  # otherwise they were printed when the keys were made
        for note in updated.plan.notes:
            click.echo(note, err=True)

    code = _DIFFERS if changes.differences else 0
    if as_json:
        differences = [each._asdict() for each in changes.differences]
        print_envelope({"added": changes.added, "differences": differences, "variables": updated.variables}, code)
    else:
        _print(home, updated)
    click.get_current_context().exit(code)


def _print(home: Path, updated: UpdatedHome) -> None:
    added = updated.changes.added
    click.echo(f"Added to {printable(home)}:" if added else f"Nothing was added to {printable(home)}.")
    for place, names in added.items():
        click.echo(f"  {place}: {some_labels(names)}")

    commands = [SHELL.set_variable(name, path) for name, path in updated.variables.items()]
    if LOGIN in added:
        commands.append(SHELL.read_script(home / LOGIN))
    if commands:
        click.echo("For the variables of its files, type:")
        click.echo("\n".join(f"  {command}" for command in commands))

    by_remedy = defaultdict[str, list[str]](list)
    for message, remedy in updated.changes.differences:
        by_remedy[remedy].append(message)
    if by_remedy:
        click.echo("This differs from the file, and was left as it is:", err=True)
    for remedy, messages in by_remedy.items():
        click.echo("\n".join([*(f"- {message}" for message in messages), f"  {remedy}"]), err=True)
