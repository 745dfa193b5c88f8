"""The command ``hsmbridge``: one group of verbs."""

from __future__ import annotations

import sys
import warnings
from collections.abc import Sequence
from typing import Any, override

import click

from bridge import __version__
from bridge.cli.session.selection import hsm_options, strict_options
from bridge.cli.session.unusable_home import refusing_unusable_home
from bridge.cli.terminal.help import SETTINGS, Help, environment
from bridge.cli.terminal.loading import OWNS_PROCESS
from bridge.cli.terminal.output import readable_usage, watched_output
from bridge.cli.terminal.verbs import GROUPS, VERBS, Verbs
from bridge.system.process_privacy import hide_variables
from bridge.system.streams import is_terminal

click.Context.formatter_class = Help

_JAVA = ("java", "jarsigner", "keytool")
"""These verbs keep their variables: the JVM reads them again if its character set cannot hold a password."""


_ENVIRONMENT = environment(
    "HSMBRIDGE_HOME",
    "HSMBRIDGE_PASSPHRASE",
    "CLOUDHSM_ROLE",
    "CLOUDHSM_PIN",
    "HSM_USER",
    "HSM_PASSWORD",
    "HSMBRIDGE_ADMIN_PASSWORD",
    "HSMBRIDGE_KEYSTORE_PASSWORD",
)

_EPILOG = f"""`hsmbridge COMMAND --help` explains a command and its variables. If they give no login, the command uses
the one that `hsmbridge init` has kept.

Exit codes:
  0   done
  1   refused; the reason is on standard error, or in the JSON output
  2   wrong usage, or a missing password without a terminal
  3   the daemon or server is not running, `report --check` fails, or `update` has found a difference
  74  the output could not be written
  keytool, jarsigner and java return the exit code of the tool or program.
{_ENVIRONMENT}"""


class _Command(Verbs):
    """The top-level group. It reports a refusal in one line on standard error, with exit code 1."""

    @override
    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List the verbs in their groups, before the options."""
        width = max(map(len, VERBS))
        for heading, verbs in GROUPS.items():
            with formatter.section(heading):
                formatter.write_dl([(name.ljust(width), verb.summary) for name, verb in verbs.items()])
        click.Command.format_options(self, ctx, formatter)

    @override
    def format_epilog(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Align its headings with those of the groups."""
        formatter.write_paragraph()
        formatter.write_text(_EPILOG)

    @override
    def main(self, args: Sequence[str] | None = None, *more: Any, **extra: Any) -> Any:
        try:
            return super().main(args, *more, **extra)
        except BaseException as error:
            if not isinstance(error, SystemExit) or error.code:
                _print_dead_end(sys.argv[1:] if args is None else args)
            raise

    @override
    def make_context(self, *args: Any, **extra: Any) -> click.Context:
        with readable_usage():
            return super().make_context(*args, **extra)

    @override
    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        # Hide them first, because importing the verb's module takes a while.
        if args[0] not in _JAVA:
            hide_variables()
        return super().resolve_command(ctx, args)

    @override
    def invoke(self, ctx: click.Context) -> object:
        try:
            with readable_usage(), refusing_unusable_home():
                return super().invoke(ctx)
        except click.ClickException, click.exceptions.Exit, click.Abort:
            raise
        except Exception as error:
            # Imported late, so that help and usage errors load neither the engine nor JPype.
            from bridge.cli.session.envelope import message_of

            message = message_of(error)
            if message is None:
                raise
            click.echo(f"hsmbridge: {message}", err=True)
            ctx.exit(1)


def _print_dead_end(arguments: Sequence[str]) -> None:
    """Keep a script from the real AWS after ``hsmbridge aws`` has failed. Nothing evaluates a terminal's output."""
    words = list(arguments)
    while words and words[0].startswith("-"):
        del words[: 2 if words[0] in ("--home", "--cluster-id") else 1]
    if words[:1] != ["aws"] or is_terminal(sys.stdout):
        return

    from bridge.cli.commands.aws.command import aws
    from bridge.cli.commands.aws.dead_end import dead_end

    for line in dead_end(words[1:], aws):
        click.echo(line)


@click.group(cls=_Command, context_settings=SETTINGS)
@click.version_option(__version__, "-V", "--version", prog_name="hsmbridge")
@hsm_options
@strict_options
def cli() -> None:
    """An emulated AWS CloudHSM whose keys are used from Java.

    Example:
      hsmbridge init
      hsmbridge keytool -genkeypair -alias signer -keyalg RSA -dname CN=signer \\
          -keystore keys.p12 -storetype CloudHSM
      hsmbridge jarsigner -keystore keys.p12 -storetype CloudHSM app.jar signer
    """


def main() -> None:
    """Run the command line and exit."""
    OWNS_PROCESS.set(True)

    # Library warnings, such as those about old keys, are meant for programmers and not for users.
    if not sys.warnoptions:
        warnings.simplefilter("ignore")

    with watched_output():
        # On Windows, click would replace wildcards and variables in all arguments, including passwords and class paths.
        cli(prog_name="hsmbridge", windows_expand_args=False)
