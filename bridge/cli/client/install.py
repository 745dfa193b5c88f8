"""``hsmbridge install-client``, and the tree that ``hsmbridge aws --client`` hands out."""

from __future__ import annotations

import os
import re
import stat
import sys
from pathlib import Path

import click

import bridge
from bridge.cli.client.first_hsm import configure_for, hsm_of_home, hsm_of_variables
from bridge.cli.terminal.help import Command, environment
from bridge.client.installation import BOOT_JAR, ENGINES, SDK_VERSION, Installation
from bridge.client.tree import Tree
from bridge.engine.errors import HsmError, ReturnCode
from bridge.installation import require_unix
from bridge.locate.rules import RULES
from bridge.pkcs11 import build
from bridge.quoting import for_shell, printable
from bridge.runtime import runtime_folder
from bridge.system.path_checks import exists
from bridge.text import absolute_path, setting

_VERSION_VARIABLE = "HSMBRIDGE_SDK_VERSION"
_PREFIX = Path(RULES["tree.prefix"])


def _folder(text: str) -> Path:
    if not text:
        raise ValueError("it is empty. Is it a variable that this shell does not have?")
    return Path(os.path.normpath(absolute_path(text)))


def _sdk_version(option: str | None, folder: Path) -> str:
    """Return the version that the option or the variable names, or else that of the tree that is there."""
    text = option or setting(_VERSION_VARIABLE).strip()
    if not text:
        return Tree(folder).sdk_version() or SDK_VERSION

    if not re.fullmatch(r"5\.[0-9]{1,2}\.[0-9]{1,3}", text):
        where = "--sdk-version" if option else _VERSION_VARIABLE
        message = f"{where} is a version of AWS's client SDK 5, such as {SDK_VERSION}, not {text!r}."
        raise HsmError(ReturnCode.ARGUMENTS_BAD, message)
    return text


@click.command(
    "install-client",
    cls=Command,
    epilog=environment(_VERSION_VARIABLE, "HSMBRIDGE_HOME", "HSMBRIDGE_ENDPOINT", "HSMBRIDGE_TLS_CA_DATA"),
)
@click.option(
    "--prefix", type=_folder, default=str(_PREFIX), metavar="DIR", show_default=True, help="Path of the tree."
)
@click.option(
    "--sdk-version",
    metavar="VERSION",
    help=f"AWS's version, as in the jar's name; by default that of the last run, or {SDK_VERSION}.",
)
@click.option("--configure", is_flag=True, help="Point it to the HSM of the variables below, or to the home's cluster.")
@click.option("--into", type=_folder, metavar="DIR", help="Write the files here, to be mounted at the prefix later.")
@click.option("--shared", is_flag=True, help="Let every user change etc/, as containers with any user need.")
def install_client(prefix: Path, sdk_version: str | None, configure: bool, into: Path | None, shared: bool) -> None:
    """Install hsmbridge in the place of AWS's client.

    It makes AWS's tree, with cloudhsm-cli, the configure tools, the JCE provider, the PKCS#11 library and the OpenSSL
    engine. Programs and scripts that were written for AWS's client then run unchanged. A second run updates the
    programs and keeps etc/. AWS's real client is never overwritten.

    Without --configure, copy the CA to etc/customerCA.crt, and run the configure tools. For OpenSSL, set
    OPENSSL_ENGINES to lib/engines, or link cloudhsm.so in OpenSSL's engines folder to
    lib/libcloudhsm_openssl_engine.so.

    Example:
      export HSMBRIDGE_HOME=~/new-hsm
      hsmbridge aws --ready
      hsmbridge install-client --prefix ~/cloudhsm --configure
      ~/cloudhsm/bin/cloudhsm-cli user list
    """
    require_unix()

    folder = into or prefix
    installation = Installation(folder, prefix, _sdk_version(sdk_version, folder), shared)
    hsm = None
    if configure:
        hsm = hsm_of_variables() or hsm_of_home()

    installation.run()
    if hsm:
        configure_for(installation, hsm)

    click.echo(f"The client {installation.sdk_version} is in {printable(folder)}.")
    if hsm:
        click.echo(f"It uses the HSM at {', '.join(hsm.addresses)}.")
    else:
        tool = for_shell(prefix / "bin/configure-jce")
        click.echo(f"Give it the cluster's CA as {printable(Tree(prefix).ca)}, and its address: `{tool} -a ADDRESS`.")

    # The JVM splits the variable into words once more, with a shell's quotes.
    option = for_shell(f"-Xbootclasspath/a:{prefix / BOOT_JAR}")
    click.echo(f"For a program with AWS's jar inside: JAVA_TOOL_OPTIONS={for_shell(option)}")
    click.echo(f"For OpenSSL: OPENSSL_ENGINES={for_shell(prefix / ENGINES)}")
    _warn_of_limits()


def _warn_of_limits() -> None:
    if not exists(build.TREE_MODULE):
        click.echo(
            "hsmbridge: The PKCS#11 library and the OpenSSL engine are missing, because no compiler for C23 was found "
            "during installation. Install one, run `hsmbridge pkcs11 --build`, and then this again.",
            err=True,
        )

    if runtime_folder() is not None:
        return

    if closed := _closed_folder():
        click.echo(
            f"hsmbridge: The tree uses this installation's Python, and other users cannot enter {printable(closed)}. "
            "For them only the jar works. Install hsmbridge where all can read it, or use the client's archive.",
            err=True,
        )


def _closed_folder() -> Path | None:
    """Return a folder that keeps other users from this Python or this package."""
    for path in (Path(sys.executable).resolve(), Path(sys.prefix, "bin"), Path(bridge.__file__)):
        for folder in reversed(path.parents):
            if not folder.stat().st_mode & stat.S_IXOTH:
                return folder
    return None


def hand_out(folder: Path, first_port: int | None) -> None:
    """Keep a tree in a folder, for other containers to mount, and point it to the home's first cluster."""
    installation = Installation(folder, _PREFIX, _sdk_version(None, folder), is_shared=True)
    runtime = runtime_folder()
    if runtime is None or runtime.resolve().parent != folder.resolve():
        installation.run()
    elif not os.access(Tree(folder).ca.parent, os.W_OK):
        return  # the image's own tree, in a container with a read-only root

    configure_for(installation, hsm_of_home(first_port))
