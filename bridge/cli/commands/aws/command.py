"""``hsmbridge aws``: start and stop the server of AWS's API, and its other commands."""

from __future__ import annotations

import logging
import os
import re
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource

from bridge.aws.core.clock import Clock
from bridge.aws.core.findings import ANY_PRINCIPAL, allows_any_principal
from bridge.aws.core.names import SERVICES
from bridge.aws.http.published_address import published_address, published_url
from bridge.aws.http.server_files import (
    ServerInfo,
    aws_folder,
    aws_path,
    container_hint,
    container_prefix,
    read_server_info,
)
from bridge.aws.iam.identities import region_variable, twin_place
from bridge.cli.commands.aws.cluster_daemons import stop_daemons, wait_for_hsms
from bridge.cli.commands.aws.control import control
from bridge.cli.commands.aws.identities import identities, open_database
from bridge.cli.commands.aws.login import FORMATS, WEB_IDENTITY, for_this_machine, login_to
from bridge.cli.commands.aws.scenarios import UNITS, scenarios
from bridge.cli.commands.serve import Seconds, listen_address
from bridge.cli.session.selection import has_strict_option, home_command, home_option, new_strictness_options
from bridge.cli.terminal.help import CommandGroup, environment
from bridge.cli.terminal.options import Decorator
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.strict_mode import Strictness, stated_strictness, strictness_from_env
from bridge.installation import command_to_add, has_extra_aws, require_unix
from bridge.quoting import printable
from bridge.server import home_lock
from bridge.server.control import stop as stop_server
from bridge.spellings import member_of
from bridge.store import default_home
from bridge.store.disk.layout import SERVICE, home_strictness
from bridge.store.disk.private_files import tentative_folders
from bridge.system.path_checks import exists
from bridge.system.shells import SHELL
from bridge.system.streams import is_terminal
from bridge.text import absolute_path, strip_bom_and_newline

_log = logging.getLogger(__name__)

NOT_RUNNING = 3  # systemctl's exit code
_SILENT_SECONDS = 8  # longer than a container takes to start
_SHAPE_OPTIONS = ("hsm_type", "mode", "hsms", "twin", "properties", "cluster_id", "ca_cert", "ca_key")


def _parse_services(text: str) -> Sequence[str]:
    names = [member_of(SERVICES, name) or name for name in text.replace(",", " ").split()]
    if not names or set(names) - SERVICES.keys():
        raise ValueError(f"{text!r} is not a list of services: choose from {','.join(SERVICES)}.")
    return names


def _parse_cluster_id(text: str) -> str:
    identifier = strip_bom_and_newline(text)
    if not re.fullmatch(r"cluster-[2-7a-z]{11,16}", identifier):
        raise ValueError(f"{text!r} is not `cluster-` and 11 to 16 of a-z and 2-7, such as cluster-abcdefghijk.")
    return identifier


_services_option = click.option(
    "--services",
    type=_parse_services,
    default=",".join(SERVICES),
    metavar="NAME,...",
    help=f"Print the endpoints of these services only: {', '.join(SERVICES)}. "
    "The access key holds for all services; see `aws set-key`.",
)


def _shape_option(name: str, metavar: str, text: str, **more: Any) -> Decorator:
    variable = f"HSMBRIDGE{name[1:].replace('-', '_').upper()}"
    return click.option(name, metavar=metavar, envvar=variable, help=f"For --ready: {text}; or ${variable}.", **more)


@click.group(
    cls=CommandGroup,
    invoke_without_command=True,
    epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE", "HSMBRIDGE_AS_AWS", ANY_PRINCIPAL),
)
@home_option
@new_strictness_options
@click.option(
    "--listen",
    type=listen_address,
    metavar="[HOST:]PORT",
    help="The address to listen on; by default 127.0.0.1, with the same port as last time.",
)
@click.option(
    "--hsm-ports",
    type=click.IntRange(1, 65000),
    metavar="FIRST",
    help="Also serve the HSMs at the host of --listen, on one port per cluster, starting at FIRST.",
)
@click.option("--realistic", is_flag=True, help="Make changes to clusters take as long as with AWS.")
@click.option("--asymmetric-key-stores", is_flag=True, help="Allow key pairs in custom key stores, unlike AWS.")
@click.option(
    "--test-credentials",
    is_flag=True,
    help="Also accept `test` or an account's number as an access key, with the secret `test` and all permissions.",
)
@click.option("--any-principal", is_flag=True, help="Allow policies and grants to name unknown users and roles.")
@click.option(
    "--ready",
    is_flag=True,
    help="Create an active cluster with a crypto user, if the home never had an HSM; see `aws login`.",
)
@_shape_option("--hsm-type", "TYPE", "hsm2m.medium or hsm1.medium")
@_shape_option("--mode", "MODE", "NON_FIPS or FIPS")
@_shape_option("--hsms", "N", "the number of HSMs; 2, or 1 with --as-aws=false", type=click.IntRange(1))
@_shape_option("--twin", "FILE", "a file or folder that describes production", type=click.Path(), multiple=True)
@_shape_option("--properties", "FILE", "a file hsmbridge.properties, which the other options override")
@_shape_option("--cluster-id", "ID", "the cluster's identifier; by default a random one", type=_parse_cluster_id)
@_shape_option("--ca-cert", "FILE", "a test CA that issues the cluster's certificate; by default a new one")
@_shape_option("--ca-key", "FILE", "the private key of that CA, without a password")
@_shape_option("--client", "DIR", "keep AWS's client there, configured, to be mounted at /opt/cloudhsm")
@_services_option
@click.option("--foreground", is_flag=True, help="Stay in the foreground and log to standard error.")
@click.option("--stop", is_flag=True, help="Stop the server.")
@click.option("--status", is_flag=True, help="Show whether the server runs; the exit code is 3 if it does not.")
@click.pass_context
def aws(
    context: click.Context, /, services: Sequence[str], ready: bool, stop: bool, status: bool, **options: Any
) -> None:
    """Serve AWS's own API to its CLI, its SDKs and Terraform.

    Starts a background server, unless one is running, and prints the variables that point AWS's clients to it. On a
    terminal, it also prints a one-time link to the console. It returns when the HSMs of the clusters take connections,
    or else with a warning. The server's files are in the home's folder aws, where cloudtrail.jsonl logs all calls.

    The first user is admin of account 111122223333, and has all permissions. Its access key is in aws/credentials,
    which only you can read. Requests need a signature or a trusted web identity; only the jars are public. Web pages of
    another origin are refused.

    In a new home, the API and its clusters are strict: they refuse what AWS refuses. A later start keeps that as it is.
    --as-aws and --aws-limits change it for the whole home, as `hsmbridge strict` does. With --ready, so does
    HSMBRIDGE_AS_AWS.

    If the command fails, it prints endpoints that lead nowhere and `false`, so that a script reaches no real AWS.

    The server takes its region from AWS_REGION, AWS_DEFAULT_REGION or ~/.aws/config; the default is us-east-1. Restart
    it to change its options.

    Example:
      eval "$(hsmbridge aws)"
      aws cloudhsmv2 describe-clusters
      hsmbridge aws --stop

    On macOS, a port of 127.0.0.1 stands in for each HSM's address. If that port is taken, the cluster's serve.log says
    what to do; until then, clients can reach another HSM with the same CA.

    On Windows, start `hsmbridge aws --foreground` in another terminal. In PowerShell, the example's first line is then
    `hsmbridge aws | Invoke-Expression`.
    """
    if ready and options["client"]:
        require_unix()
    require_extra()
    shape = {name: options[name] for name in _SHAPE_OPTIONS}
    options = {name: value for name, value in options.items() if name not in shape}
    client = options.pop("client")
    any_principal = options.pop("any_principal") or allows_any_principal()

    if context.invoked_subcommand:
        if set(services) != SERVICES.keys():
            raise click.UsageError("Put --services after `login`, or use it without a command.")
        return

    if options["hsm_ports"] and not options["listen"]:
        raise click.UsageError("--hsm-ports requires --listen.")
    sources = [context.get_parameter_source(name) for name in (*shape, "client")]
    if not ready and ParameterSource.COMMANDLINE in sources:
        raise click.UsageError(
            "--properties, --hsm-type, --mode, --hsms, --twin, --cluster-id, --ca-cert, --ca-key and --client "
            "require --ready."
        )

    if stop:
        _stop(default_home())
        return
    if status:
        _show_status(context, aws_path(default_home()))
        return

    stated = stated_strictness()
    # A variable stands for its option only with --ready. Any terminal may have this one, for its own programs.
    as_aws = stated if ready or has_strict_option() else None
    if ready:
        _make_ready(default_home(), shape)
        if client:
            from bridge.cli.client.install import hand_out

            hand_out(absolute_path(strip_bom_and_newline(client)), options["hsm_ports"])

    # A running server may have other options, so reuse it only if none is requested.
    has_options = any(options.values()) or (ready and any(shape.values()))
    folder = aws_folder(default_home())
    if home_lock.is_served(folder) and not (ready or has_options):
        info = read_server_info(folder)
    else:
        from bridge.aws import server

        settings = server.Options(**options, as_aws=as_aws, any_principal=any_principal, ready=ready)
        launcher = server.launcher(default_home(), settings)
        if settings.foreground:
            launcher.serve(lambda info: _announce(info, services, ready=ready))
            return
        info = launcher.start(reuse=not has_options)

    _require_options(info, as_aws, any_principal)
    wait_for_hsms(default_home())
    _print_variables(info, services)


def _stop(home: Path) -> None:
    """Stop the server, and the daemons of its clusters, also if it was killed."""
    folder = aws_path(home)
    was_running = stop_server(folder)
    if not was_running:
        click.echo("hsmbridge: No server runs.", err=True)

    # Only a killed server leaves its record behind.
    record = folder / home_lock.RECORD
    if was_running or exists(record):
        stop_daemons(home)

    # Later daemons belong to the programs that start them.
    if exists(record) and not home_lock.is_served(folder):
        record.unlink(missing_ok=True)


def _announce(info: ServerInfo, services: Sequence[str], *, ready: bool) -> None:
    """Print the variables of a server in the foreground. With --ready the clients are elsewhere, and use `login`."""
    if not ready:
        _print_variables(info, services, logged=True)
        return

    # The log must not have the one-time link, because whoever reads it could log in.
    _log.info(
        "hsmbridge is ready. The console is at %s/console. For a link that logs you in, run: %shsmbridge aws console",
        _url_for_browser(info),
        container_prefix(),
    )


def _make_ready(home: Path, shape: Mapping[str, Any]) -> None:
    """Create the first cluster, unless a server runs. An error leaves no new folder behind."""
    with tentative_folders(home / SERVICE):
        folder = aws_folder(home)
        if home_lock.is_served(folder):
            return

        # Other commands wait for this lock. Take it before the import, which takes longer than their start.
        with InterProcessLock(folder):
            from bridge.cli.commands.aws.first_cluster import make_ready

            make_ready(home, **shape)


def _strictness_of(info: ServerInfo) -> Strictness:
    """Return the strict mode of a running server: that of its home, or of its own variable."""
    return home_strictness(aws_path(default_home())).or_stricter(Strictness(info.get("as_aws", Strictness.OFF)))


def _require_options(info: ServerInfo, wanted: Strictness | None, any_principal: bool) -> None:
    """Refuse a running server that lacks the stated strict mode, or --any-principal."""
    running = _strictness_of(info)
    is_too_strict = wanted is Strictness.OFF and running is not Strictness.OFF
    if is_too_strict or running.or_stricter(strictness_from_env()) is not running:
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"A server with another strict mode runs already, at {info['url']}: `hsmbridge aws --stop` ends it.",
        )

    if any_principal and not info.get("any_principal"):
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"A server without --any-principal runs already, at {info['url']}: `hsmbridge aws --stop` ends it.",
        )


def require_extra() -> None:
    """Check that the packages for AWS's API are installed.

    Raises:
        HsmError: ``FUNCTION_NOT_SUPPORTED`` if they are not.
    """
    if not has_extra_aws():
        raise HsmError(
            ReturnCode.FUNCTION_NOT_SUPPORTED,
            f"AWS's interfaces need packages that are not installed. Install them with `{command_to_add('aws')}`.",
        )


def _print_variables(info: ServerInfo, services: Sequence[str], *, logged: bool = False) -> None:
    """Print the variables. With ``logged`` the output may end up in a log, so it has no access key."""
    # Programs may still find the pod's web identity, and only an access key overrides it.
    with_key = WEB_IDENTITY in os.environ and not logged
    click.echo("\n".join(for_this_machine(info, services, with_key=with_key)))

    _warn_of_other_region()
    if is_terminal(sys.stderr):  # keep the link out of logs
        link = _new_link(info)
        click.echo(f"The console is at {link}", err=True)
    if with_key:
        click.echo(
            "hsmbridge: The variables include the access key, to override the web identity of this environment. "
            "Use AWS's other services in another terminal.",
            err=True,
        )


def _warn_of_other_region() -> None:
    region = region_variable()
    if not region:
        return

    with open_database() as records:
        twin = twin_place(records)
    if twin and twin.region != region:
        click.echo(
            f"hsmbridge: The twin is in {twin.region}, but your variables select {printable(region)}. "
            f"Run `{SHELL.unset_variables('AWS_REGION', 'AWS_DEFAULT_REGION')}`.",
            err=True,
        )


def _new_link(info: ServerInfo) -> str:
    from bridge.aws.console.one_time_links import new_link

    with open_database() as records:
        return new_link(records, _url_for_browser(info))


def _url_for_browser(info: ServerInfo) -> str:
    """Return the server's URL. A published host without a port may be a name that only other containers know."""
    if published_address().port:
        return published_url(info["url"])
    return info["url"]


def _show_status(context: click.Context, folder: Path) -> None:
    from bridge.aws.faults import Faults

    if not home_lock.is_served(folder):
        click.echo(f"No server runs: `hsmbridge aws` starts one.{container_hint()}")
        context.exit(NOT_RUNNING)

    info = read_server_info(folder)
    click.echo(f"AWS's interfaces are at {info['url']} (pid {info['pid']}), since {info['started']}.")

    if info["realistic"]:
        click.echo("Changes of clusters take as long as with AWS.")
    else:
        click.echo("Changes of clusters take no time.")

    click.echo(f"The strict mode is {_strictness_of(info).word}.")
    if info.get("asymmetric_key_stores"):
        click.echo("Custom key stores allow key pairs too, unlike AWS.")

    if info.get("test_credentials"):
        click.echo("The access key test with the secret test may do everything.")
    if info.get("any_principal"):
        click.echo("Policies and grants may name users and roles that do not exist.")

    with open_database() as records:
        hours = Clock(records).ahead() / UNITS["h"]
        click.echo(f"The clock is {hours:g} h ahead.")
        for fault in Faults(records).describe():
            click.echo(fault)


aws.commands.update(identities.commands)
aws.commands.update(scenarios.commands)
aws.add_command(control)


_timeout_option = click.option(
    "--timeout",
    type=Seconds(0),
    default=30,
    show_default=True,
    metavar="SECONDS",
    help="How long to wait for a server, for example in a container that has just started.",
)


def _wait_for_server(seconds: float) -> ServerInfo:
    folder = aws_path(default_home())
    if seconds > _SILENT_SECONDS:
        with suppress(HsmError):
            return read_server_info(folder, timeout=_SILENT_SECONDS)
        click.echo(f"hsmbridge: Waiting for the server of {printable(folder)} to start.{container_hint()}", err=True)
        seconds -= _SILENT_SECONDS
    return read_server_info(folder, timeout=seconds)


@home_command(aws, "console", "HSMBRIDGE_HOST")
@_timeout_option
def console(timeout: float) -> None:
    """Print a link that opens the console.

    The link works once, within ten minutes, in a browser on this machine.

    You can also open /console, and log in with any user's access key. That user's IAM policy applies. To activate a
    cluster, log in to it or read its report, a user needs hsmbridge's own action cloudhsm:Connect. The whole report
    needs a user of the first account, with that action on * and on every cluster. To clear a report, a user also needs
    cloudhsm:ModifyCluster.

    A login ends after 12 idle hours, and a login to a cluster after 15 idle minutes.
    """
    info = _wait_for_server(timeout)
    link = _new_link(info)
    click.echo(link)


@home_command(aws, "login", "HSMBRIDGE_HOST")
@click.option(
    "--format",
    "form",
    type=click.Choice(FORMATS, case_sensitive=False),
    default="sh",
    show_default=True,
    help="For a POSIX shell, for PowerShell, or as a file for --env-file.",
)
@_services_option
@click.option("--hsm-port", type=click.IntRange(1, 65535), metavar="PORT", help="The cluster's published port.")
@_timeout_option
def login(form: str, services: Sequence[str], hsm_port: int | None, timeout: float) -> None:
    """Print the variables for programs outside the container.

    These are the variables for AWS's clients and, for the cluster of --ready, its address, CA and passwords. They
    work on other machines too. To log in to an HSM in interactive mode, use `hsmbridge login` instead.

    Example:
      eval "$(docker exec hsm hsmbridge aws login)"
      docker exec hsm hsmbridge aws login --format powershell | Invoke-Expression
      docker exec hsm hsmbridge aws login --format env >hsm.env
    """
    info = _wait_for_server(timeout)
    wait_for_hsms(default_home())
    with open_database() as records:
        settings = login_to(info, records, services, hsm_port)
        lines = FORMATS[form](settings)
        click.echo("\n".join(lines))
