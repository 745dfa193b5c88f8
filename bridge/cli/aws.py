"""``hsmbridge aws``: the server of AWS's interfaces, and its users."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click
from click.core import ParameterSource

from bridge.aws.additions import ANY_PRINCIPAL, allows_any_principal
from bridge.aws.clock import Clock
from bridge.aws.published_address import published, published_url
from bridge.aws.server_files import SERVICES, ServerInfo, aws_folder, read_server_info
from bridge.cli.aws_identities import aws_records, identities
from bridge.cli.aws_variables import FORMATS, WEB_IDENTITY, for_this_machine, login_to
from bridge.cli.connection import home_command, home_option, strict_options
from bridge.cli.help import CommandGroup, environment
from bridge.cli.options import Decorator
from bridge.cli.serve import Seconds, listen_address
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.strictness import Strictness, strictness_from_env, use_addition
from bridge.installation import command_to_add
from bridge.quoting import printable
from bridge.server import home_lock
from bridge.store import default_home
from bridge.store.home import SERVICE
from bridge.store.use_counts import Uses

if TYPE_CHECKING:
    from bridge.server.listeners import Address

NOT_RUNNING = 3
"""The exit code of systemctl."""

_SILENT_SECONDS = 8
"""Longer than a container takes to start."""

_UNITS: Mapping[str, int] = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def _seconds(text: str) -> float:
    """Return how long a time such as ``25h`` is."""
    found = re.fullmatch(r"([0-9]{1,6})([smhd])", text)
    if not found:
        raise ValueError(f"{text!r} is no time: write a number and s, m, h or d, such as 25h.")
    return float(found[1]) * _UNITS[found[2]]


def _services(text: str) -> Sequence[str]:
    """Return the services of a list such as ``kms,cloudhsmv2``."""
    names = text.lower().replace(",", " ").split()
    if not names or set(names) - SERVICES.keys():
        raise ValueError(f"{text!r} is no list of services: name some of {','.join(SERVICES)}.")
    return names


_services_option = click.option(
    "--services",
    type=_services,
    default=",".join(SERVICES),
    metavar="NAME,...",
    help=f"Print the addresses of these services only, so that the others stay elsewhere: {', '.join(SERVICES)}.",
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
@strict_options
@click.option(
    "--listen",
    type=listen_address,
    metavar="[HOST:]PORT",
    help="Where to serve; by default 127.0.0.1, with the port of the last time.",
)
@click.option(
    "--hsm-ports",
    type=click.IntRange(1, 65000),
    metavar="FIRST",
    help="Let other machines reach the HSMs too, at the host of --listen: each cluster has a port, from FIRST on.",
)
@click.option("--realistic", is_flag=True, help="Let changes of clusters take as long as with AWS.")
@click.option(
    "--asymmetric-key-stores", is_flag=True, help="Let custom key stores have key pairs too, which AWS's do not."
)
@click.option(
    "--test-credentials",
    is_flag=True,
    help="Accept the access key `test` with the secret `test` too, which may do everything, and an account's number as "
    "that account's key.",
)
@click.option("--any-principal", is_flag=True, help="Let policies and grants name users and roles that are not there.")
@click.option(
    "--ready",
    is_flag=True,
    help="Begin with an active cluster that has a crypto user, if there was never a cluster; see `login`.",
)
@_shape_option("--hsm-type", "TYPE", "hsm2m.medium or hsm1.medium")
@_shape_option("--mode", "MODE", "NON_FIPS or FIPS")
@_shape_option("--hsms", "N", "how many HSMs it has; 1, or 2 in the strict mode", type=click.IntRange(1))
@_shape_option("--twin", "FILE", "a file or folder that describes production", type=click.Path(), multiple=True)
@_services_option
@click.option("--foreground", is_flag=True, help="Stay, and log to standard error, as service managers want it.")
@click.option("--stop", is_flag=True, help="End the server.")
@click.option("--status", is_flag=True, help="Show whether the server runs; the exit code is 3 if it does not.")
@click.pass_context
def aws(
    context: click.Context,
    /,
    listen: Address | None,
    hsm_ports: int | None,
    realistic: bool,
    asymmetric_key_stores: bool,
    test_credentials: bool,
    any_principal: bool,
    ready: bool,
    services: Sequence[str],
    foreground: bool,
    stop: bool,
    status: bool,
    **shape: Any,
) -> None:
    """Serve AWS's own API to its CLI, its SDKs and Terraform.

    It starts a server in the background, unless one runs, and prints the variables with which AWS's clients find it.
    On a terminal, it also prints a link that opens the console in your browser, once. The access key of a first user,
    who may do everything, is in a file that only you can read. The server's files are in the folder aws of the home.
    cloudtrail.jsonl has every call.

    Example:
      eval "$(hsmbridge aws)"
      aws cloudhsmv2 describe-clusters
      hsmbridge aws --stop
    """
    require_extra()
    if any_principal:
        os.environ[ANY_PRINCIPAL] = "true"
    if context.invoked_subcommand and set(services) != SERVICES.keys():
        raise click.UsageError("--services goes behind `login`, or with no command at all.")
    if context.invoked_subcommand:
        return
    if hsm_ports and not listen:
        raise click.UsageError("--hsm-ports goes with --listen.")
    if not ready and any(context.get_parameter_source(name) is ParameterSource.COMMANDLINE for name in shape):
        raise click.UsageError("--hsm-type, --mode, --hsms and --twin go with --ready.")
    as_aws = Strictness.OFF if stop or status else strictness_from_env()
    if ready and not (stop or status):
        _make_ready(default_home(), as_aws, shape)
    folder, switches = aws_folder(default_home()), (realistic, asymmetric_key_stores, test_credentials)
    if stop:
        if not home_lock.stop(folder):
            click.echo("hsmbridge: No server runs.", err=True)
    elif status:
        _show_status(context, folder)
    elif home_lock.is_served(folder) and not (listen or hsm_ports or ready or foreground or any(switches)):
        _print_variables(_require_options(read_server_info(folder), as_aws), services)
    else:
        from bridge.aws import server

        options = server.Options(listen, hsm_ports, *switches, foreground, as_aws, allows_any_principal())
        verb = server.verb(default_home(), options)
        if foreground:
            # Programs on this machine are not those that a first cluster is for.
            verb.serve(lambda known: None if ready else _print_variables(known, services, logged=True))
        else:
            # One that runs already may have other options.
            usual = server.Options(as_aws=as_aws, any_principal=options.any_principal)
            plain = options == usual and not (ready and any(shape.values()))
            _print_variables(_require_options(verb.start(any_will_do=plain), as_aws), services)


def _make_ready(home: Path, as_aws: Strictness, shape: Mapping[str, Any]) -> None:
    """Make the first cluster, unless a server runs; a mistake leaves no new folder behind."""
    new = [each for each in (home / SERVICE, home) if not each.exists()]
    if home_lock.is_served(folder := aws_folder(home)):
        return
    try:
        # Commands wait for this lock. It comes before the imports, which take longer than a command's own.
        with InterProcessLock(folder):
            from bridge.cli.first_cluster import make_ready

            make_ready(home, strict=as_aws is not Strictness.OFF, **shape)
    except HsmError:
        with suppress(OSError):
            for each in new:
                each.rmdir()
        raise


def _require_options(known: ServerInfo, asked: Strictness) -> ServerInfo:
    """Return a running server's facts; refuse one that is less strict than asked for, or lacks --any-principal."""
    running = Strictness(known.get("as_aws", Strictness.OFF))
    if running.or_stricter(asked) is not running:
        other = "less strict server"
    elif allows_any_principal() and not known.get("any_principal"):
        other = "server without --any-principal"
    else:
        return known
    message = f"A {other} runs already, at {known['url']}: `hsmbridge aws --stop` ends it."
    raise HsmError(ReturnCode.ACTION_PROHIBITED, message)


def require_extra() -> None:
    """Refuse to go on without the packages of AWS's interfaces."""
    if not all(map(find_spec, ("botocore", "jinja2", "starlette", "uvicorn"))):
        raise HsmError(
            ReturnCode.FUNCTION_NOT_SUPPORTED,
            f"AWS's interfaces need packages that are not installed. Install them with `{command_to_add('aws')}`.",
        )


def _print_variables(known: ServerInfo, services: Sequence[str], *, logged: bool = False) -> None:
    """Print the variables; ``logged`` is for a server in the foreground, whose output service managers keep."""
    # Programs may get the pod's web identity from elsewhere.
    with_key = WEB_IDENTITY in os.environ and not logged
    click.echo("\n".join(for_this_machine(known, services, with_key=with_key)))
    if sys.stderr.isatty():  # logs are no place for a link that opens the console
        click.echo(f"The console is at {_new_link(known)}", err=True)
    if with_key:
        click.echo(
            "hsmbridge: The variables have the access key itself, as it counts more than the web identity of this "
            "environment. Use AWS's other services in another terminal.",
            err=True,
        )


def _new_link(known: ServerInfo) -> str:
    from bridge.aws.console.one_time_links import new_link

    with aws_records() as records:
        return new_link(records, published_url(known["url"]) if published().port else known["url"])


def _show_status(context: click.Context, folder: Path) -> None:
    from bridge.aws.faults import Faults

    if not home_lock.is_served(folder):
        click.echo("No server runs: `hsmbridge aws` starts one.")
        context.exit(NOT_RUNNING)
    known = read_server_info(folder)
    click.echo(f"AWS's interfaces are at {known['url']} (pid {known['pid']}), since {known['started']}.")
    as_aws = known.get("as_aws", Strictness.OFF)
    limits = as_aws == Strictness.LIMITS
    click.echo("Changes of clusters take " + ("as long as with AWS." if known["realistic"] or limits else "no time."))
    if as_aws != Strictness.OFF:
        click.echo(f"It is strict, and so are its clusters, {'with' if limits else 'without'} AWS's limits.")
    elif known.get("asymmetric_key_stores"):
        click.echo("Custom key stores have key pairs too, which AWS's do not.")
    if known.get("test_credentials"):
        click.echo("The access key test with the secret test may do everything.")
    if known.get("any_principal") and as_aws == Strictness.OFF:
        click.echo("Policies and grants may name users and roles that are not there.")
    with aws_records() as records:
        click.echo(f"The clock is {Clock(records).ahead() / _UNITS['h']:g} h ahead.")
        for fault in Faults(records).ordered():
            click.echo(fault)


aws.commands.update(identities.commands)


_timeout_option = click.option(
    "--timeout",
    type=Seconds(0),
    default=30,
    show_default=True,
    metavar="SECONDS",
    help="How long to wait for a server, as in a container that has just started.",
)


def _awaited(seconds: float) -> ServerInfo:
    """Return what the server says of itself, when there is one."""
    folder = aws_folder(default_home())
    if seconds > _SILENT_SECONDS:
        with suppress(HsmError):
            return read_server_info(folder, patience=_SILENT_SECONDS)
        click.echo(f"hsmbridge: Waiting for the server of {printable(folder)} to start.", err=True)
        seconds -= _SILENT_SECONDS
    return read_server_info(folder, patience=seconds)


@home_command(aws, "console", "HSMBRIDGE_HOST")
@_timeout_option
def console(timeout: float) -> None:
    """Print a link that opens the console.

    It works in a browser on this machine, once, within ten minutes.
    """
    click.echo(_new_link(_awaited(timeout)))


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
@click.option("--hsm-port", type=click.IntRange(1, 65535), metavar="PORT", help="Where the cluster is published.")
@_timeout_option
def login(form: str, services: Sequence[str], hsm_port: int | None, timeout: float) -> None:
    """Print what programs on other machines need.

    That is the variables for AWS's clients and, with the cluster that --ready made, its address, its CA and its users'
    passwords.

    Example:
      eval "$(docker exec hsm hsmbridge aws login)"
      docker exec hsm hsmbridge aws login --format powershell | Invoke-Expression
      docker exec hsm hsmbridge aws login --format env >hsm.env
    """
    known = _awaited(timeout)
    with aws_records() as records:
        click.echo("\n".join(FORMATS[form](login_to(known, records, services, hsm_port))))


@home_command(aws, "fault")
@click.argument("service")
@click.argument("operation")
@click.argument("error")
@click.option("--times", type=click.IntRange(0), default=1, show_default=True, help="How many calls; 0 for none.")
def fault(service: str, operation: str, error: str, times: int) -> None:
    """Let the next calls of an operation fail.

    So you see how your program goes on. ERROR is any that AWS documents for the operation, or ThrottlingException.

    Example:
      hsmbridge aws fault cloudhsmv2 describe-clusters CloudHsmInternalFailureException --times 2
    """
    from bridge.aws.faults import Faults

    with aws_records() as records:
        Faults(records).order(service, operation, error, times)


@home_command(aws, "share-key")
@click.argument("arn")
@click.argument("accounts", nargs=-1, metavar="[ACCOUNT]...")
def share_key(arn: str, accounts: Sequence[str]) -> None:
    """Share a KMS key with other accounts, as AWS RAM does.

    They list it, and encrypt and decrypt with it. Accounts that you leave out lose the share.
    """
    from bridge.aws.kms.key_sharing import share

    with aws_records() as records:
        share(records, arn, accounts)


@home_command(aws, "move-clock")
@click.argument("time", type=_seconds)
def move_clock(time: float) -> None:
    """Move the clock of clusters and backups forward.

    It stays so for good. TIME is a number with s, m, h or d. A deleted backup is gone after 7d, for example.
    """
    with aws_records() as records, closing(Uses(aws_folder(default_home()))) as uses:
        Clock(records).move(time)
        use_addition(uses, Strictness.OFF, "clock")
