"""The command ``hsmbridge``: one group of verbs."""

from __future__ import annotations

import sys
import warnings
from typing import Any

import click

from bridge import __version__
from bridge.cli.connection import hsm_options, strict_options
from bridge.cli.help import SETTINGS, Help, environment
from bridge.cli.output_errors import readable_usage, watched_output
from bridge.cli.verbs import Verbs
from bridge.overriding import override
from bridge.privacy import hide_variables

click.Context.formatter_class = Help

_JAVA = ("java", "jarsigner", "keytool")
"""Verbs whose JVM reads the variables of its start again, if its character set lacks characters of a password."""


_ENVIRONMENT = environment(
    *("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE", "CLOUDHSM_ROLE", "CLOUDHSM_PIN"),
    *("HSM_USER", "HSM_PASSWORD", "HSMBRIDGE_ADMIN_PASSWORD"),
)


class _Command(Verbs):
    """The verbs, whose refusals become one line on standard error and exit code 1."""

    @override
    def make_context(self, *args: Any, **extra: Any) -> click.Context:
        with readable_usage():
            return super().make_context(*args, **extra)

    @override
    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        # Now, because importing the verb's module takes a while.
        if args[0] not in _JAVA:
            hide_variables()
        return super().resolve_command(ctx, args)

    @override
    def invoke(self, ctx: click.Context) -> object:
        try:
            with readable_usage():
                return super().invoke(ctx)
        except (click.ClickException, click.exceptions.Exit, click.Abort):
            raise
        except Exception as error:
            # Imported only now, so that help and usage errors need neither the engine nor JPype.
            from bridge.cli.json_envelope import message_of

            message = message_of(error)
            if message is None:
                raise
            click.echo(f"hsmbridge: {message}", err=True)
            ctx.exit(1)


@click.group(cls=_Command, context_settings=SETTINGS, epilog=_ENVIRONMENT)
@click.version_option(__version__, "-V", "--version", prog_name="hsmbridge")
@hsm_options
@strict_options
def cli() -> None:
    """An emulated AWS CloudHSM whose keys are used from Java.

    Example:
      hsmbridge init
      export HSM_USER=alice HSM_PASSWORD=...
      hsmbridge keytool -genkeypair -alias signer -keyalg RSA -keysize 2048 \\
          -dname CN=signer -keystore keys.p12 -storetype CloudHSM

    login, logout, interactive, cluster, user, quorum, key and crypto are the commands of cloudhsm-cli, with the same
    options and answers. `hsmbridge VERB --help` explains a verb and its variables.

    On a terminal, hsmbridge asks for what the environment does not say.

    Exit codes:
      0  done
      1  refused; the reason is on standard error
      2  wrong usage
      74 the output could not be written
    keytool, jarsigner and java end with the exit code of the tool or program.
    """


def main() -> None:
    """Run the command line of this process and end it with the exit code."""
    # Libraries warn programmers, such as of old keys and certificates. Users read what is refused, and why.
    if not sys.warnoptions:
        warnings.simplefilter("ignore")
    with watched_output():
        cli(prog_name="hsmbridge")
