"""The options that say where the HSM is."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any, NamedTuple

import click

from bridge.cli.help import environment
from bridge.cli.options import Decorator, options
from bridge.text import absolute_path, path_setting, setting

HOME = "HSMBRIDGE_HOME"
ENDPOINT = "HSMBRIDGE_ENDPOINT"
AS_AWS = "HSMBRIDGE_AS_AWS"


class Connection(NamedTuple):
    """The place of the HSM, by options and environment: a daemon's endpoint, or else a cluster on this machine.

    ``endpoint`` is ``unix:PATH`` or ``HOST:PORT``. Without a ``cluster`` it is that of programs that name none. The PEM
    files have the CA of the daemon's certificate, the client's certificate, and its private key. Without a CA that of
    the home counts; without a certificate there is no TLS, or that of the home counts.
    """

    endpoint: str | None = None
    ca: Path | None = None
    certificate: Path | None = None
    key: Path | None = None
    cluster: str | None = None


HERE = Connection()
"""The HSM of programs that name none."""


def cluster_id(value: str) -> str:
    """Return the identifier of a cluster; refuse an empty one, with which the command would go to another HSM."""
    if not value:
        raise ValueError("it is empty. Is it a variable that this shell does not have?")
    return value


def _keep(context: click.Context, parameter: click.Parameter, value: Any) -> None:
    """Note an option where every command of this run finds it."""
    if value is not None and context.find_root().obj is not None:
        raise click.UsageError(
            f"{parameter.opts[0]} is given to `hsmbridge interactive` itself; its session stays where it is."
        )
    if parameter.name == "home" and (chosen := absolute_path(value) if value else path_setting(HOME)):
        # There the store, the hosted tools, daemons and the programs that they start all look, some from other folders.
        os.environ[HOME] = str(chosen)
    if value is not None:
        context.meta[f"{__name__}.{parameter.name}"] = value


def _option(name: str, metavar: str, text: str, kind: Any = None) -> Decorator:
    return click.option(name, metavar=metavar, type=kind, expose_value=False, callback=_keep, help=text)


_file = click.Path(path_type=Path)

home_option = _option(
    "--home", "DIR", f"Folder of the HSM; by default ${HOME}, or the platform's folder for user data.", click.Path()
)
"""Adds ``--home``, which counts more than ``HSMBRIDGE_HOME``, to a verb for all clusters there."""


hsm_options = options(
    home_option,
    _option("--cluster-id", "ID", "Cluster of the HSM; by default `hsmbridge status` says which.", cluster_id),
)
"""Adds those of an HSM on this machine, which :func:`hsm_home` finds."""


def home_command(
    group: click.Group, name: str | None = None, *variables: str, where: Decorator = home_option
) -> Decorator:
    """Add a command to a group, with ``--home`` or other options for where the HSM is; it reads these variables too."""
    epilog = environment(HOME, *variables)
    return lambda function: group.command(name, epilog=epilog)(where(function))


STRICT = {
    "--as-aws": f"Refuse what AWS is known to refuse, as {AS_AWS}=true does.",
    "--aws-limits": f"Apply AWS's rates and other limits too, as {AS_AWS}=limits does.",
}


def be_strict(option: str) -> None:
    """Set the variable, which sessions and the programs that this starts read."""
    if setting(AS_AWS).lower() != "limits":
        os.environ[AS_AWS] = "limits" if option == "--aws-limits" else "true"


def _strict(_context: click.Context, parameter: click.Parameter, given: bool) -> None:
    if given:
        be_strict(parameter.opts[0])


strict_options = options(
    *(click.option(name, is_flag=True, expose_value=False, callback=_strict, help=STRICT[name]) for name in STRICT)
)

connection_options = options(
    hsm_options,
    _option("--endpoint", "ADDRESS", f"Daemon that has the HSM: unix:PATH or HOST:PORT; by default ${ENDPOINT}."),
    _option("--hsm-ca-cert", "FILE", "CA of the daemon's certificate.", _file),
    _option("--client-cert", "FILE", "Certificate to show the daemon.", _file),
    _option("--client-key", "FILE", "Private key of that certificate.", _file),
    strict_options,
)
"""Adds all of them to a verb, which uses what :func:`connection` returns."""

CONNECTION_OPTIONS = {option.name: option for option in click.command()(connection_options(lambda: None)).params}
"""The same for classes of commands."""


def named_cluster() -> str | None:
    """Return the identifier that ``--cluster-id`` gives."""
    context = click.get_current_context(silent=True)
    found: str | None = context.meta.get(f"{__name__}.cluster_id") if context else None
    return found


def hsm_home() -> Path:
    """Return the folder of the HSM that a command on this machine is for; raises as ``cluster_home.folder_of``."""
    from bridge.cli.cluster_home import folder_of

    return folder_of(named_cluster())


def served_home() -> Path:
    """Return the folder of the daemon that serves the HSM of :func:`hsm_home`."""
    from bridge.cluster.default_hsm import usual

    return usual().served_in if named_cluster() is None else hsm_home()


def connection() -> Connection:
    """Return where the HSM is; options that contradict each other are wrong usage."""
    given = click.get_current_context().meta
    home, cluster, endpoint, ca, certificate, key, *_ = (given.get(f"{__name__}.{name}") for name in CONNECTION_OPTIONS)
    in_folder = home is not None or cluster is not None
    if endpoint is None and not in_folder:
        endpoint = setting(ENDPOINT) or None
    if endpoint is not None and in_folder:
        raise click.UsageError("--endpoint names a daemon, --home and --cluster-id a folder: give one of them.")
    if endpoint is None and (ca or certificate or key):
        raise click.UsageError(f"--hsm-ca-cert, --client-cert and --client-key go with --endpoint or {ENDPOINT}.")
    return Connection(endpoint, ca, certificate, key, cluster)


def home_of(where: Connection) -> Path | None:
    """Return the home of an HSM on this machine, resolved; None if a daemon has it."""
    if where.endpoint is not None:
        return None
    from bridge.cli.cluster_home import folder_of

    return folder_of(where.cluster).resolve()


def option_chose_home() -> bool:
    """Tell whether ``--home`` was given, so that the next command needs it too."""
    return f"{__name__}.home" in click.get_current_context().meta


def require_here() -> None:
    """Refuse a daemon, for a tool that reaches each HSM by itself, in its folder."""
    if os.environ.get(ENDPOINT) and not option_chose_home() and named_cluster() is None:
        raise click.UsageError(
            f"{click.get_current_context().info_name} works with HSMs in a folder on this machine, and not through the "
            f"daemon that {ENDPOINT} names: give --home or --cluster-id."
        )
