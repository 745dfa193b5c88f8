"""``hsmbridge demo``: sign a jar, run a program and print the report, with each command as a user would type it."""

from __future__ import annotations

import os
import re
import secrets
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import click

from bridge.cli.session.login_file import write_login
from bridge.cli.terminal.help import environment
from bridge.cli.terminal.options import file_option
from bridge.cli.terminal.progress import exit_on_signals
from bridge.engine import HsmError, ReturnCode
from bridge.jvm import find_jdk
from bridge.jvm.jdk import native_encoding, program, readable_locale
from bridge.manual import link
from bridge.quoting import for_shell, printable
from bridge.store.disk.layout import LOGIN
from bridge.system.files import make_private_folder
from bridge.system.path_checks import exists
from bridge.system.shells import SHELL
from bridge.system.temporary_files import scratch_folder

_PROGRAMS = Path(__file__).with_name("demo_programs")

_STORE = "-keystore demo.p12 -storetype CloudHSM -storepass:env KEYSTORE_PASSWORD"
_CA = "-keystore ca.p12 -storepass:env CA_PASSWORD"

_PREPARE = rf"""
# An HSM, with an admin and a crypto user.
hsmbridge init

# A small certificate authority, made with the plain JDK. Verifiers need only its certificate.
keytool -genkeypair -alias ca -keyalg EC -groupname secp256r1 -dname "CN=Demo CA" -validity 3650 \
    -ext bc:critical -ext KU:critical=keyCertSign {_CA}
keytool -exportcert -rfc -alias ca -file ca.pem {_CA}
keytool -importcert -noprompt -alias ca -file ca.pem -keystore ca-trust.p12 -storepass:env CA_PASSWORD

# A jar.
javac -d classes Hello.java
jar --create --file hello.jar --main-class Hello -C classes .

# The keystore file for the HSM's keys holds only certificates. Add the CA's first.
hsmbridge keytool -importcert -noprompt -alias ca -file ca.pem \
    {_STORE}
"""

# AWS does not support EC keys in keytool and jarsigner.
_SIGN = rf"""
# The HSM generates a key pair, and the CA issues a certificate for it.
hsmbridge keytool -genkeypair -alias rsa-signer -keyalg RSA -keysize 2048 -dname CN=rsa-signer \
    -keypass:env KEYSTORE_PASSWORD {_STORE}
hsmbridge keytool -certreq -alias rsa-signer \
        {_STORE} \
    | keytool -gencert -rfc -alias ca -validity 730 -ext KU:critical=digitalSignature -ext EKU=codeSigning \
        {_CA} \
    | hsmbridge keytool -importcert -alias rsa-signer \
        {_STORE}

# The HSM signs the jar.
hsmbridge jarsigner -sigalg SHA256withRSA -signedjar rsa-signer.jar \
    {_STORE} hello.jar rsa-signer

# Somebody else verifies it, with a plain JDK and the CA's certificate.
jarsigner -verify -strict -keystore ca-trust.p12 -storepass:env CA_PASSWORD rsa-signer.jar
"""

_PROGRAM = """
# A program for AWS's JCE provider. As in production, the key's attributes decide what the HSM allows.
cat Vault.java
hsmbridge java Vault.java
"""

_REPORT = """
# The keys in the HSM.
hsmbridge keys

# The program has run to its end. Would it work in production?
hsmbridge report --expect "key-not-extractable=The program shows this refusal"
"""


@click.command(epilog=environment("JAVA_HOME"))
@file_option("--keep", metavar="DIR", text="Work in DIR, which must be new or empty, and keep everything there.")
def demo(keep: Path | None) -> None:
    """Sign a jar and run a Java program with a new HSM, and see what would fail in production.

    You see every command as you would type it. keytool generates a key pair inside the HSM, and jarsigner signs a jar
    with it. A Java program creates a key with JCE attributes, and the HSM refuses to export it. The report then names
    the line that would fail with AWS, and the remedy. The demo works in a temporary folder with its own HSM and
    passwords.

    Example:
      hsmbridge demo
      hsmbridge demo --keep /tmp/demo
    """
    with exit_on_signals(), _folder(keep) as folder:
        for source in _PROGRAMS.glob("*.java"):
            shutil.copyfile(source, folder / source.name)

        walk = Walkthrough(folder, {"HSM_USER": "alice"})
        walk.set_secrets("HSMBRIDGE_ADMIN_PASSWORD", "HSM_PASSWORD", "KEYSTORE_PASSWORD", "CA_PASSWORD")

        walk.run(_PREPARE)
        walk.run(_SIGN, expected_line="jar verified.")
        walk.run(_PROGRAM, expected_line="The HSM refuses to export the key:")
        walk.run(_REPORT, expected_line="hsmbridge: This would fail in production.")

        if keep:
            write_login(folder / LOGIN, walk.variables)
            click.echo(f"\nEverything is in {printable(folder)}. To continue there:")
            click.echo(f"  cd {for_shell(folder)}\n  {SHELL.read_script(folder / LOGIN)}")

    click.echo(
        "\nThe demo has worked: the report names the line of Vault.java that loses data with AWS, and the remedy."
    )
    click.echo(f"Next, try your own code in a JUnit test: {link('docs/testing/junit.md')}")
    click.echo(f"Or try it by hand: {link('docs/first-steps.md')}")


@contextmanager
def _folder(keep: Path | None) -> Iterator[Path]:
    if keep is None:
        with scratch_folder("hsmbridge-demo-") as folder:
            yield folder
        return

    try:
        keep.parent.mkdir(parents=True, exist_ok=True)
        make_private_folder(keep, exist_ok=True)
        if any(keep.iterdir()):
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{keep} is not empty: the demo needs a new folder.")
    except OSError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{keep} cannot be used: {error.strerror}.") from None
    yield keep.absolute()


def _show(command: str) -> None:
    click.echo(f"{SHELL.prompt} {SHELL.continued(command)}")


def _decode(output: bytes) -> str:
    return output.decode(native_encoding(), "replace").replace("\r\n", "\n")


class Walkthrough:
    """Runs and shows commands in one folder, with their own environment."""

    def __init__(self, folder: Path, environment: Mapping[str, str]) -> None:
        """Print the folder and the variables. The HSM is in the subfolder ``hsm``."""
        self._folder = folder
        self._jdk = find_jdk()
        self.variables = {"HSMBRIDGE_HOME": str(folder / "hsm"), **environment}

        _show(f"cd {for_shell(folder)}")
        _show(SHELL.assignment("HSMBRIDGE_HOME", '"$PWD/hsm"'))
        for name, value in environment.items():
            _show(SHELL.set_variable(name, value))

    def set_secrets(self, *variables: str) -> None:
        """Set variables to random passwords, which are not shown."""
        self.variables |= {variable: secrets.token_hex(12) for variable in variables}
        for variable in variables:
            _show(SHELL.assignment(variable, SHELL.random_password))

    def run(self, script: str, *, expected_line: str = "") -> None:
        """Run one command per line.

        ``hsmbridge`` is this program. The JDK's tools come before those on the PATH. A backslash continues a line, and
        ``#`` starts a comment.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if a command fails, or the last one does not print ``expected_line``.
        """
        command = ""
        output = ""
        for line in re.split(r"(?<!\\)\n", script.rstrip("\n")):
            if line.startswith("#") or not line:
                click.secho(line, dim=True)
                continue

            _show(line)
            command = re.sub(r"\\\n *", "", line)
            output = self._run_pipeline(command)
            click.echo(output, nl=False)

        if expected_line and expected_line not in output.splitlines():
            raise HsmError(ReturnCode.FUNCTION_FAILED, f"`{command}` did not print {expected_line!r}.")

    def _run_pipeline(self, command: str) -> str:
        """Run the parts of a pipeline in turn, and return the output, including standard error."""
        if command.startswith("cat "):  # in PowerShell, that is no program
            return (self._folder / command.removeprefix("cat ")).read_text(encoding="utf-8")

        # This terminal may be logged in to a container.
        others = {name: value for name, value in os.environ.items() if not name.startswith(("HSMBRIDGE_", "CLOUDHSM_"))}
        variables = {**others, **readable_locale(), "JAVA_HOME": str(self._jdk), **self.variables}

        piped = b""
        printed = b""
        parts = [shlex.split(part) for part in command.split(" | ")]
        for part in parts:
            is_last = part is parts[-1]
            errors = subprocess.STDOUT if is_last else subprocess.PIPE
            run = subprocess.run(
                self._command_line(*part),
                cwd=self._folder,
                env=variables,
                input=piped,
                stdout=subprocess.PIPE,
                stderr=errors,
                check=False,
            )
            if is_last:
                printed += run.stdout
            else:
                piped = run.stdout
                printed += run.stderr

            if run.returncode:
                click.echo(_decode(printed), nl=False)
                message = f"`{shlex.join(part)}` failed with exit code {run.returncode}."
                raise HsmError(ReturnCode.FUNCTION_FAILED, message)

        return _decode(printed)

    def _command_line(self, name: str, *arguments: str) -> list[str]:
        if name == "hsmbridge":
            return [sys.executable, "-m", "bridge.cli", *arguments]
        if exists(tool := program(self._jdk, name)):
            return [str(tool), *arguments]
        return [name, *arguments]
