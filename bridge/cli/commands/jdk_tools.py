"""``hsmbridge keytool``, ``jarsigner`` and ``java``, which run the JDK's tools, and ``hsmbridge jar``."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from textwrap import indent
from typing import TYPE_CHECKING, override

import click

from bridge.cli.session.selection import (
    STRICT_OPTIONS,
    connection,
    has_home_option,
    hsm_home,
    named_cluster,
    set_strict_mode,
)
from bridge.cli.terminal.help import AS_CRYPTO_USER, environment
from bridge.cli.terminal.loading import loading_modules
from bridge.cli.terminal.options import file_option
from bridge.quoting import printable
from bridge.system.path_checks import is_dir
from bridge.system.streams import is_terminal

if TYPE_CHECKING:
    from bridge.cli.session.login import Credentials
    from bridge.engine import Session
    from bridge.jvm.tool_run import Defaults

_PASSWORDS = (
    "Unless an option gives one, the password of a CloudHSM keystore file comes from HSMBRIDGE_KEYSTORE_PASSWORD, "
    "or else from the login that `hsmbridge init` has kept."
)


class JdkTool(click.Command):
    """A command that passes its arguments to the tool, except a single ``--help`` and leading strict options."""

    def __init__(self, name: str, summary: str, text: str, *variables: str) -> None:
        text = (
            f"{summary}: same arguments and output.\n\n{text}\n\n"
            f"`hsmbridge {name} -help` shows the tool's own help. Without HSM_USER and HSM_PASSWORD, it uses the kept "
            "login, or prompts on a terminal. "
            "Put hsmbridge's own options, --as-aws and --aws-limits, before the other arguments."
        )
        epilog = environment(*AS_CRYPTO_USER, *variables, "HSMBRIDGE_APPROVAL_FILE", "JAVA_HOME")
        super().__init__(name, help=text, epilog=epilog, add_help_option=False)

    @override
    def collect_usage_pieces(self, ctx: click.Context) -> list[str]:
        return ["[ARGUMENTS]..."]

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Keep every argument as it is, including ``--``."""
        if args == ["--help"]:
            click.echo(self.get_help(ctx))
            ctx.exit()

        while args and args[0] in STRICT_OPTIONS:
            option = args.pop(0)
            set_strict_mode(option)
        ctx.obj = args
        return []

    @override
    def invoke(self, ctx: click.Context) -> None:
        # JPype would load numpy, which is slow and not needed.
        sys.modules.setdefault("numpy", None)  # type: ignore[arg-type] # makes its import fail

        # These load JPype and the engine, which the help does not need.
        with loading_modules():
            import bridge.jvm
            from bridge.cli.session.prompts import ask_login, ask_passphrase

        login = partial(ask_login, may_be_nobody=self.name == "java")
        run = partial(getattr(bridge.jvm, f"run_{self.name}"), ctx.obj, ask_passphrase, login)
        if endpoint := connection().endpoint:
            run(daemon=partial(_check_daemon, endpoint))
        else:
            home = hsm_home()
            run(home, defaults=_defaults(str(self.name), home))


def _defaults(tool: str, home: Path) -> Defaults:
    """Take from the kept login what the environment lacks."""
    from bridge.cli.session.login import kept_credentials
    from bridge.cli.session.login_file import kept_login, unusable_lines
    from bridge.engine import Role
    from bridge.jvm.default_login import DefaultLogin
    from bridge.jvm.tool_run import Defaults
    from bridge.store.disk.layout import KEYSTORE_PASSWORD, LOGIN, options_for_hsm

    login = None
    if credentials := kept_credentials(Role.CRYPTO_USER, home):
        login = DefaultLogin(home, partial(_log_in, tool, credentials), is_reported=tool == "java")

    origin = KEYSTORE_PASSWORD
    # A user's program would pass its environment on to other programs, so only the tools get the variable.
    kept = None if tool == "java" else kept_login(home).get(KEYSTORE_PASSWORD)
    if kept and os.environ.get(KEYSTORE_PASSWORD, "") in ("", kept):
        os.environ[KEYSTORE_PASSWORD] = kept
        origin = printable(home / LOGIN)

    program = "hsmbridge"
    if has_home_option() or named_cluster():
        program += options_for_hsm(home)
    return Defaults(login, origin, program, unusable_lines(home, [KEYSTORE_PASSWORD]))


def _log_in(tool: str, credentials: Credentials, session: Session) -> bool:
    from bridge.engine import HsmError

    try:
        credentials.log_in(session)
    except HsmError as error:
        click.echo(f"hsmbridge: {error.message}", err=True)
        return False

    if tool == "java":
        click.echo(
            f"hsmbridge: The program has not logged in, so it gets the kept login of {printable(credentials.name)}. "
            "With plain java, as in production, it needs HSM_USER and HSM_PASSWORD.",
            err=True,
        )
    return True


def _check_daemon(endpoint: str, rules: Mapping[str, bool]) -> tuple[str] | tuple[str, int]:
    """Try the daemon as other commands do, before the login prompt, and return its address for Java."""
    from bridge.engine import HsmError
    from bridge.server.client import connect
    from bridge.server.endpoint import UNIX, TlsOptionNeeded
    from bridge.server.listeners import parse_address

    try:
        connect(endpoint, rules=rules).close()
    except TlsOptionNeeded as error:
        # The remedy names options, but here all options go to the tool.
        raise HsmError(
            error.code,
            f"{error.message} This command has the address from HSMBRIDGE_ENDPOINT, "
            "and takes those files from HSMBRIDGE_TLS_CA, HSMBRIDGE_TLS_CERT and HSMBRIDGE_TLS_KEY instead.",
        ) from None
    except HsmError as error:
        raise HsmError(error.code, f"{error.message} This command has the address from HSMBRIDGE_ENDPOINT.") from None

    if endpoint.startswith(UNIX):
        return (endpoint.removeprefix(UNIX),)
    return parse_address(endpoint)


FIRST_KEY = """\
hsmbridge keytool -genkeypair -alias signer -keyalg RSA -dname CN=signer \\
    -keystore keys.p12 -storetype CloudHSM"""
"""The command that creates the key of docs/first-steps.md."""
FIRST_SIGNATURE = "hsmbridge jarsigner -keystore keys.p12 -storetype CloudHSM app.jar signer"

keytool = JdkTool(
    "keytool",
    "Run the JDK's keytool with the provider registered",
    f"""With -storetype CloudHSM, keytool generates keys inside the HSM. They are not extractable, and labelled with the
alias. The keystore file holds their certificates.

{_PASSWORDS} Without a password option, keytool takes no answers from a pipe.

Example:
{indent(FIRST_KEY, "  ")}""",
    "HSMBRIDGE_KEYSTORE_PASSWORD",
    "HSMBRIDGE_CACHE",
)

jarsigner = JdkTool(
    "jarsigner",
    "Run the JDK's jarsigner with the provider registered",
    f"""{_PASSWORDS}

Example:
  {FIRST_SIGNATURE}""",
    "HSMBRIDGE_KEYSTORE_PASSWORD",
    "HSMBRIDGE_CACHE",
)

java = JdkTool(
    "java",
    "Run a Java program with the provider registered",
    """Take it to try a program quickly: it adds the provider's jar, and needs no daemon and no variables. To see
whether a program starts in production, take plain java, where it must register the provider and log in by itself.

Example:
  hsmbridge java -cp classes com.example.Main
  hsmbridge java -jar app.jar""",
)


@click.command(epilog="It reads no environment variable.")
@file_option("--out", text="Copy the jar there instead; - is standard output.")
@click.option("--probe", is_flag=True, help="Take the probe instead, which measures a real cluster for a twin.")
def jar(out: Path | None, probe: bool) -> None:
    """Print the path of the provider's jar, to compile against.

    Example:
      javac -cp "$(hsmbridge jar)" Main.java
      kubectl exec deploy/hsm -- hsmbridge jar --out - >hsmbridge.jar
      hsmbridge jar --probe --out .
    """
    from bridge.cli.terminal.files import write
    from bridge.installation import jar_path, probe_path

    file = probe_path() if probe else jar_path()
    if out is None:
        click.echo(file)
    elif out != Path("-"):
        if is_dir(out):
            out /= file.name
        write(out, file.read_bytes())
    elif is_terminal(sys.stdout):
        raise click.UsageError("A terminal would damage the jar: write it to a file, without -t of `docker exec`.")
    else:
        click.echo(file.read_bytes(), nl=False)
