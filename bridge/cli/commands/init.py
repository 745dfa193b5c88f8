"""``hsmbridge init``."""

from __future__ import annotations

import os
import textwrap
from pathlib import Path
from typing import Any

import click

from bridge.cli.commands.jdk_tools import FIRST_KEY, FIRST_SIGNATURE
from bridge.cli.session.explanation import warn_if_hsm_changes
from bridge.cli.session.new_home import NEW_HOME, NewHome, make_home, new_home_options
from bridge.cli.session.selection import ENDPOINT, HOME, has_home_option, home_option, new_strictness_options
from bridge.cli.terminal.help import environment
from bridge.cli.terminal.options import file_option
from bridge.client.machine_files import LEFT_OUT, LIBRARY, variables_of
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.limits import MAX_PASSWORD_LENGTH, MIN_PASSWORD_LENGTH
from bridge.engine.model.profiles import Mode
from bridge.properties.reading import read_properties
from bridge.quoting import printable
from bridge.store import default_home
from bridge.store.disk.layout import home_strictness
from bridge.system.shells import SHELL
from bridge.twin.summary import summary

_HELP = f"""Create an HSM with an admin, named admin, and a first crypto user.

The home must be empty or new. User names consist of letters, digits and underscores; passwords have
{MIN_PASSWORD_LENGTH} to {MAX_PASSWORD_LENGTH} characters. The HSM's master key is stored in a file that only you can
read. With --passphrase, or if HSMBRIDGE_PASSPHRASE is set, it is also encrypted.

The cluster is strict: it refuses what AWS is known to refuse. It has two HSMs, as AWS's client requires. With
--as-aws=false it allows those calls, and only reports them. `hsmbridge strict` changes that later.

If the file of --properties changes later, `hsmbridge update` adds what the home lacks.

Example:
  hsmbridge init
  hsmbridge init --mode fips --hsms 3
  hsmbridge init --twin users.json --twin keys.json --twin cluster.json
  hsmbridge init --properties src/test/resources/hsmbridge.properties
  hsmbridge init --hsm-type hsm1.medium
  hsmbridge init --unactivated
and without a prompt:
  HSMBRIDGE_ADMIN_PASSWORD=... HSM_USER=alice HSM_PASSWORD=... hsmbridge init --keep-login
"""


@click.command(help=_HELP, epilog=environment(*NEW_HOME))
@home_option
@file_option(
    "--properties",
    text="Take cluster, users, keys and switches from the hsmbridge.properties of your tests. Options override it.",
)
@new_home_options
@new_strictness_options
def init(properties: Path | None, **options: Any) -> None:
    """Create an HSM, and print the next steps."""
    with warn_if_hsm_changes():
        created = make_home(default_home(), properties=read_properties(properties), **options)

    click.echo(_headline(created))
    _show_twin(created)
    for note in created.plan.notes:
        click.echo(note, err=True)
    if created.plan.properties.names_pkcs11 and LIBRARY not in created.files:
        click.echo(LEFT_OUT, err=True)

    sealed = created.passphrase is not None
    steps = _variables(created) + _first_steps(created)
    if has_home_option():
        steps.insert(0, SHELL.set_variable(HOME, str(created.home)))

    if created.login is not None:
        _show_login(created, created.login)
    elif created.user is not None:
        click.echo("Keep the passwords: without them its keys are lost.")
    _show_next(sealed and not created.keeps_passphrase, *steps)


def _show_login(created: NewHome, login: Path) -> None:
    click.echo(f"The login is in {printable(login)}, which only you can read, with a password for keystore files.")
    if created.files:
        click.echo(f"It also sets {', '.join(variables_of(created.files))}.")
    click.echo("The hsmbridge command uses it. For other programs, such as plain java, load it with:")
    click.echo(f"  {SHELL.read_script(login)}")


def _variables(created: NewHome) -> list[str]:
    """Return the commands that lead a terminal to the user and the files of the properties."""
    if created.login is not None:
        # The variables of this terminal may be another user's, and would take precedence.
        return [SHELL.read_script(created.login)] if created.plan.passwords else []

    commands = [SHELL.set_variable(name, path) for name, path in variables_of(created.files).items()]
    if created.user and created.plan.passwords:
        commands.append(SHELL.set_variable("HSM_USER", created.user))
        if os.environ.get("HSM_PASSWORD"):  # it is another user's, and would lock this one
            commands.append(SHELL.unset_variables("HSM_PASSWORD"))
    return commands


def _headline(created: NewHome) -> str:
    hsms = "an HSM" if created.plan.hsms == 1 else f"{created.plan.hsms} HSMs"
    if created.plan.mode is Mode.FIPS:
        hsms += " in FIPS mode"

    home = printable(created.home)
    if created.user is None:
        return f"Created {hsms} in {home}, which nobody has activated."
    return f"Created {hsms} in {home}, with the admin 'admin' and the crypto user {created.user.lower()!r}."


def _first_steps(created: NewHome) -> list[str]:
    if created.user is None:
        return ["hsmbridge cluster activate", "hsmbridge user create --username alice --role crypto-user"]

    steps = []
    if created.plan.hsms == 1 and home_strictness(created.home) is not Strictness.OFF:
        steps.append("hsmbridge configure --disable-key-availability-check")  # as one HSM needs with AWS

    # A twin has keys already, perhaps with the alias of the first one.
    if created.plan.keys:
        return [*steps, "hsmbridge keys"]
    return [*steps, SHELL.continued(FIRST_KEY), FIRST_SIGNATURE]


def _show_twin(created: NewHome) -> None:
    plan = created.plan
    if not plan.is_twin:
        return

    if plan.users or plan.keys:
        kind = "key" if len(plan.keys) == 1 else "keys"
        if not any(each.file for each in plan.keys):
            kind = f"new {kind}"
        who = "The first crypto user and those without a line" if plan.passwords else "All users of a role"
        click.echo(f"It is a twin with {len(plan.keys):,} {kind}. {who} have the same password.")
    else:
        click.echo("It is a twin, whose files have no users and keys for the cluster.")

    for line in summary(plan, created.user):
        click.echo(f"  {line}")


def _show_next(sealed: bool, *commands: str) -> None:
    if sealed:
        click.echo("Its master key is sealed: set HSMBRIDGE_PASSPHRASE to open it without a prompt.")

    click.echo("Next:")
    if os.environ.get(ENDPOINT):  # otherwise the commands would go to a container's HSM
        click.echo(f"  {SHELL.unset_variables(ENDPOINT, 'HSMBRIDGE_CONFIG')}")
    for command in commands:
        click.echo(textwrap.indent(command, "  "))
