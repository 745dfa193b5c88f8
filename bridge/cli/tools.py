"""``hsmbridge keytool``, ``jarsigner`` and ``java``: the JDK's own tools, and the path of the jar for other uses."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from textwrap import indent

import click

from bridge.cli.connection import STRICT, be_strict, connection, hsm_home
from bridge.cli.help import environment
from bridge.cli.options import file_option
from bridge.overriding import override


class Hosted(click.Command):
    """A command whose arguments all belong to the tool; ours are a single ``--help``, and strictness in front."""

    def __init__(self, name: str, summary: str, text: str) -> None:
        """Describe a tool: our help begins with the summary, and goes on with the text."""
        text = (
            f"{summary}: same arguments, output and exit codes.\n\n{text}\n\n"
            f"`hsmbridge {name} -help` shows the tool's own help. On a terminal, a login that is not set is asked for. "
            "--as-aws or --aws-limits before the other arguments refuses what AWS refuses."
        )
        epilog = environment(
            *("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE", "HSMBRIDGE_ENDPOINT", "HSMBRIDGE_APPROVAL_FILE"),
            *("HSMBRIDGE_AS_AWS", "HSM_USER", "HSM_PASSWORD", "JAVA_HOME"),
        )
        super().__init__(name, help=text, epilog=epilog, add_help_option=False)

    @override
    def collect_usage_pieces(self, ctx: click.Context) -> list[str]:
        return ["[ARGUMENTS]..."]

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Take every argument as it is, ``--`` and options that we have too included."""
        if args == ["--help"]:
            click.echo(self.get_help(ctx))
            ctx.exit()
        while args and args[0] in STRICT:
            be_strict(args.pop(0))
        ctx.obj = args
        return []

    @override
    def invoke(self, ctx: click.Context) -> None:
        # JPype loads numpy where that is installed, which takes as long as the engine; nothing here has arrays.
        sys.modules.setdefault("numpy", None)  # type: ignore[arg-type] # which makes its import fail
        # These load JPype and the engine, which help does without.
        import bridge.jvm
        from bridge.cli.prompts import ask_login, ask_passphrase

        login = partial(ask_login, may_be_nobody=self.name == "java")
        run = partial(getattr(bridge.jvm, f"run_{self.name}"), ctx.obj, ask_passphrase, login)
        if endpoint := connection().endpoint:
            run(daemon=partial(_reached, endpoint))
        else:
            run(hsm_home())


def _reached(endpoint: str, rules: Mapping[str, bool]) -> tuple[str] | tuple[str, int]:
    """Return a daemon's address for Java, after trying it as other commands do, and before a login is asked for."""
    from bridge.engine import HsmError
    from bridge.server.client import connect
    from bridge.server.endpoint import UNIX
    from bridge.server.listeners import parse_address

    try:
        connect(endpoint, rules=rules).close()
    except HsmError as error:
        # The remedy may name options, which here are all the tool's.
        files = ", and takes those files from HSMBRIDGE_TLS_CA, HSMBRIDGE_TLS_CERT and HSMBRIDGE_TLS_KEY instead"
        source = f"This command has the address from HSMBRIDGE_ENDPOINT{files if ' --' in error.message else ''}."
        raise HsmError(error.code, f"{error.message} {source}") from None
    return (endpoint.removeprefix(UNIX),) if endpoint.startswith(UNIX) else parse_address(endpoint)


FIRST_KEY = """\
hsmbridge keytool -genkeypair -alias signer -keyalg RSA -keysize 2048 -dname CN=signer \\
    -keystore keys.p12 -storetype CloudHSM"""
"""The command that makes the key of docs/getting-started.md."""

keytool = Hosted(
    "keytool",
    "Run the JDK's keytool with the provider registered",
    f"""With -storetype CloudHSM, keytool generates keys inside the HSM. They are not extractable, and labelled with the
alias. The keystore file holds their certificates.

Example:
{indent(FIRST_KEY, "  ")}""",
)

jarsigner = Hosted(
    "jarsigner",
    "Run the JDK's jarsigner with the provider registered",
    """Example:
  hsmbridge jarsigner -keystore keys.p12 -storetype CloudHSM app.jar signer""",
)

java = Hosted(
    "java",
    "Run a Java program with the provider registered",
    """Example:
  hsmbridge java -cp classes com.example.Main
  hsmbridge java -jar app.jar""",
)


@click.command(epilog="It reads no environment variable.")
@file_option("--out", text="Copy the jar there instead; - is standard output.")
def jar(out: Path | None) -> None:
    """Print the path of the provider's jar, to compile against.

    Example:
      javac -cp "$(hsmbridge jar)" Main.java
      kubectl exec deploy/hsm -- hsmbridge jar --out - >hsmbridge.jar
    """
    from bridge.cli.file_io import write
    from bridge.jvm import jar_path

    if out is None:
        click.echo(jar_path())
    elif out != Path("-"):
        write(out / jar_path().name if out.is_dir() else out, jar_path().read_bytes())
    elif sys.stdout.isatty():
        raise click.UsageError("A terminal would damage the jar: write it to a file, without -t of `docker exec`.")
    else:
        click.echo(jar_path().read_bytes(), nl=False)
