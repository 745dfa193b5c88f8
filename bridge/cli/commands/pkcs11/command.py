"""``hsmbridge pkcs11``: the module that C programs load."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path

import click

from bridge.cli.commands.pkcs11.openssl import ENGINE, PROVIDER, TEMPLATES, folder_without_provider
from bridge.cli.session.selection import HOME
from bridge.engine.errors import HsmError, ReturnCode
from bridge.installation import require_unix
from bridge.locate.rules import RULES
from bridge.quoting import printable
from bridge.runtime import own_command
from bridge.store import default_home
from bridge.store.disk.private_files import make_folder
from bridge.system.path_checks import exists
from bridge.text import setting

_CONFIG_VARIABLE = "CLOUDHSM_CONFIG_FILENAME"
_BEHAVIOR_VARIABLE = "HSMBRIDGE_PKCS11"
_LOG = "cloudhsm-pkcs11.log"


@click.command()
@click.option("--include", is_flag=True, help="Print the folder of the headers, to compile programs with.")
@click.option("--build", "compile_", is_flag=True, help="Compile the module, which needs a C compiler.")
@click.option(
    "--openssl",
    type=click.Choice(list(TEMPLATES)),
    is_flag=False,
    flag_value=ENGINE,
    help="Print an openssl.cnf with this module, for the engine of libp11 or, with `provider`, for pkcs11-provider.",
)
@click.option("--slots", is_flag=True, hidden=True)
def pkcs11(include: bool, compile_: bool, openssl: str | None, slots: bool) -> None:
    """Print the path of the PKCS#11 module, for programs that load libcloudhsm_pkcs11.so.

    It finds the HSM, and starts its daemon, as a Java program does. The PIN is user:password, of a crypto user.

    Example:
      pkcs11-tool --module "$(hsmbridge pkcs11)" --login --pin "$HSM_USER:$HSM_PASSWORD" --list-objects
      cc -I "$(hsmbridge pkcs11 --include)" program.c

    Environment, of programs that load it:
      HSMBRIDGE_HOME            the home: the folder with your HSMs
      HSMBRIDGE_PKCS11          `standard`: allow all of PKCS#11, even calls that AWS's library refuses
      HSMBRIDGE_AS_AWS          `true`: refuse all that AWS is known to refuse; `limits`: apply its limits too
      HSMBRIDGE_PKCS11_LOG      a file, or `stderr`, for the reasons of refused calls
      CLOUDHSM_CONFIG_FILENAME  the configuration file, as for AWS's library
    """
    from bridge.pkcs11 import build

    require_unix()
    if slots:
        for line in _slots():
            click.echo(line)
        return
    if include:
        click.echo(build.HEADERS)
        return

    if compile_:
        try:
            build.build()
        except (build.BuildError, OSError) as error:
            raise HsmError(ReturnCode.FUNCTION_FAILED, str(error)) from None
    if not exists(build.MODULE):
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            "The PKCS#11 module was not compiled, because no compiler for C23 was found during installation: "
            "install one, and run `hsmbridge pkcs11 --build`.",
        )

    if openssl is None:
        click.echo(build.MODULE)
        return

    click.echo(TEMPLATES[openssl].format(module=build.MODULE))
    if openssl != PROVIDER:
        return

    if folder := folder_without_provider():
        click.echo(
            f"hsmbridge: OpenSSL has no pkcs11-provider in {printable(folder)}, so it will not find the keys. "
            "Install it (Debian 13: pkcs11-provider), or use the engine of libp11: "
            "`hsmbridge pkcs11 --openssl engine`.",
            err=True,
        )


def _slots() -> Iterator[str]:
    """Yield a line for each slot of the module: its socket, cluster and options. Start the daemon or relay too.

    If the configuration has log settings, an empty line and a line with those follow.
    """
    from bridge.cli.commands.pkcs11.relay import relay_for
    from bridge.locate.config_file import ConfigFile
    from bridge.locate.default_hsm import c_config_path, default_hsm, local_clusters
    from bridge.locate.slot_options import SlotOptions
    from bridge.server.listeners import SOCKET

    home = default_home()
    here = local_clusters()
    file = ConfigFile(c_config_path())
    file.check()
    if setting(_CONFIG_VARIABLE) and not file.exists:
        raise HsmError(ReturnCode.TOKEN_NOT_PRESENT, f"{_CONFIG_VARIABLE} names {file.path}, which does not exist.")

    for cluster in file.clusters() or [{}]:
        identifier = cluster.get("cluster_id", "")
        options = SlotOptions.of(file, cluster)
        if file.servers(cluster):
            if identifier in here:
                _start_daemon(here[identifier])
            make_folder(home)
            path = relay_for(home, cluster, file)
        else:
            chosen = default_hsm()
            if identifier in here:
                chosen = chosen._replace(home=here[identifier])
            elif not identifier:
                identifier = chosen.cluster or ""
            _start_daemon(chosen.daemon_home)
            path = chosen.daemon_home / SOCKET

        behavior = filter(None, [setting(_BEHAVIOR_VARIABLE), *options.behavior])
        yield f"{path}\t{identifier}\t{','.join(behavior)}\t{','.join(options.configuration)}"

    if "logging" in file.content:
        yield ""
        yield _log_line(file.content["logging"], file.path.parent, home)


def _log_line(logging: Mapping[str, str], folder: Path, home: Path) -> str:
    """Return the fields for the module's ``configure_log``; a relative path begins at the configuration's folder."""
    path = home / _LOG
    if "log_file" in logging:
        path = folder / logging["log_file"]
    advice = RULES["error.log"] % (path, "hsmbridge configure --pkcs11")

    interval = logging.get("log_interval", "daily")
    file = "" if logging.get("log_type") == "term" else path
    return f"{interval}\t{printable(file)}\t{printable(advice)}."


def _start_daemon(home: Path) -> None:
    command = [*own_command(), "serve", "--on-demand"]
    started = subprocess.run(command, env={**os.environ, HOME: str(home)}, check=False)
    if started.returncode:
        sys.exit(started.returncode)  # it has printed the reason
